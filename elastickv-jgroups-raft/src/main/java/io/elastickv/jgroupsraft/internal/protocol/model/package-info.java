/** The messages and values of the consensus protocol, and its interfaces to the log and the state machine. */
@NullMarked
package io.elastickv.jgroupsraft.internal.protocol.model;

import org.jspecify.annotations.NullMarked;
