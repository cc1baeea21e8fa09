/**
 * A node's data directory: its identity, the small text files in it, and which directory stands for each member (ADR
 * 0006).
 */
@NullMarked
package io.elastickv.embedded.internal.node.directory;

import org.jspecify.annotations.NullMarked;
