/**
 * The write-ahead log: one per node, shared by all Raft groups of the node, so that one fdatasync makes the waiting
 * writes of every group durable (group commit).
 *
 * <p>{@link io.elastickv.embedded.internal.raft.log.NodeLog} is the entrance. The bytes on disk are described in
 * {@code docs/formats.md}.
 *
 * <p>Large because writer, reader and recovery share one format and one order of writing, which nothing outside may get
 * around.
 */
@NullMarked
package io.elastickv.embedded.internal.raft.log;

import org.jspecify.annotations.NullMarked;
