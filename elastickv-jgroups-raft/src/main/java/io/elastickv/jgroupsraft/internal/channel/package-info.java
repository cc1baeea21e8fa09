/**
 * Runs the Raft protocols and the node's RPCs in a JGroups stack. {@link RaftChannel} is the entry point.
 *
 * <p>The upper part of the JGroups stack is always the same: {@link StoreLinks}, ELECTION, RAFT and REDIRECT. The lower
 * part is one of these three:
 *
 * <ul>
 *   <li>the default stack
 *   <li>a stack that is built from the application's XML configuration
 *   <li>the application's channel, up to its FORK protocol
 * </ul>
 */
@NullMarked
package io.elastickv.jgroupsraft.internal.channel;

import org.jspecify.annotations.NullMarked;
