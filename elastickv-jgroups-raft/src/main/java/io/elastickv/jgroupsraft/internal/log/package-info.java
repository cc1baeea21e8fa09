/**
 * The files of a node that replicates through jgroups-raft: the data directory, and an implementation of jgroups-raft's
 * log on the write-ahead log of the built-in engine.
 */
@NullMarked
package io.elastickv.jgroupsraft.internal.log;

import org.jspecify.annotations.NullMarked;
