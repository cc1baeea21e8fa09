/**
 * The write-ahead log. Each node has one log that all its Raft groups share, so that one fdatasync makes the pending
 * writes of every group durable (group commit).
 *
 * <p>{@link io.elastickv.embedded.internal.raft.log.NodeLog} is the entry point. {@code docs/formats.md} describes the
 * on-disk format.
 *
 * <p>This package is large because the writer, the reader and recovery share one format and one order of writes, which
 * code outside the package must not bypass.
 */
@NullMarked
package io.elastickv.embedded.internal.raft.log;

import org.jspecify.annotations.NullMarked;
