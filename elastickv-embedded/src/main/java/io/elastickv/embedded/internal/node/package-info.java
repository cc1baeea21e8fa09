/**
 * Assembles the components of a node, and starts and closes the components in order. The public API gives access to the
 * components. Start reading at {@code EmbeddedNode}.
 */
@NullMarked
package io.elastickv.embedded.internal.node;

import org.jspecify.annotations.NullMarked;
