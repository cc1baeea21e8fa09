/**
 * Wires the parts of a node, starts and closes them in order, and gives them the faces of the API. Start at
 * {@code EmbeddedNode}.
 */
@NullMarked
package io.elastickv.embedded.internal.node;

import org.jspecify.annotations.NullMarked;
