/**
 * A node's data directory: its identity, its small text files, and the mapping from each member to its current
 * directory (ADR 0006).
 */
@NullMarked
package io.elastickv.embedded.internal.node.directory;

import org.jspecify.annotations.NullMarked;
