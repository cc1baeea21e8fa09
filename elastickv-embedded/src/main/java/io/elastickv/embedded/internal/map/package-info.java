/** Named maps of objects on top of the store (ADR 0029). */
@NullMarked
package io.elastickv.embedded.internal.map;

import org.jspecify.annotations.NullMarked;
