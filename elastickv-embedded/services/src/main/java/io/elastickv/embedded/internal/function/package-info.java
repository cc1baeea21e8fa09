/** Registers functions, and sends each call to the node that should run it (ADR 0047). */
@NullMarked
package io.elastickv.embedded.internal.function;

import org.jspecify.annotations.NullMarked;
