/**
 * The write-ahead log. Each node has one log that all its Raft groups share, so that one fdatasync makes the pending
 * writes of every group durable (group commit).
 *
 * <p>{@link io.elastickv.embedded.internal.raft.log.NodeLog} is the entry point. {@code docs/formats.md} describes the
 * on-disk format.
 */
@NullMarked
package io.elastickv.embedded.internal.raft.log;

import org.jspecify.annotations.NullMarked;
