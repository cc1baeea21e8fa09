/** Implements named maps of objects on top of the key-value store (ADR 0029). */
@NullMarked
package io.elastickv.embedded.internal.map;

import org.jspecify.annotations.NullMarked;
