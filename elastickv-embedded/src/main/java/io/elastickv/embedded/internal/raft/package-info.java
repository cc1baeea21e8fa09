/**
 * Runs the consensus core of each Raft group. An event loop runs many groups. For each group, a {@code ReplicaGroup}
 * turns the core's effects into log writes, messages and applied entries.
 *
 * <p>Large because the parts of a replica group and of its event loop share state that only that event loop may access.
 */
@NullMarked
package io.elastickv.embedded.internal.raft;

import org.jspecify.annotations.NullMarked;
