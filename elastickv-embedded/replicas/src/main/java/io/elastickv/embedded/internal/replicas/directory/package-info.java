/**
 * Manages a node's data directory, including the directory's identity and the small text files in it. This package also
 * tracks which data directory each member of the cluster currently uses (ADR 0005).
 */
@NullMarked
package io.elastickv.embedded.internal.replicas.directory;

import org.jspecify.annotations.NullMarked;
