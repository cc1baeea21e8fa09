/**
 * The budget that divides the JVM's heap between the application and the nodes (ADR 0105). Every part of the library
 * that holds a variable amount of heap opens an account in this budget.
 */
@NullMarked
package io.elastickv.embedded.internal.heap;

import org.jspecify.annotations.NullMarked;
