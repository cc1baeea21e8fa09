/** Notices that the data of a node is about to outgrow its heap or its container. */
@NullMarked
package io.elastickv.embedded.internal.memory;

import org.jspecify.annotations.NullMarked;
