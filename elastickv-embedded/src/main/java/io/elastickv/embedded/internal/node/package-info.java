/**
 * Assembles the components of a node, starts and closes them in order, and exposes them through the public API. Start
 * reading at {@code EmbeddedNode}.
 */
@NullMarked
package io.elastickv.embedded.internal.node;

import org.jspecify.annotations.NullMarked;
