/** Detects that a node's data is about to exceed the heap or the container's memory limit. */
@NullMarked
package io.elastickv.embedded.internal.memory;

import org.jspecify.annotations.NullMarked;
