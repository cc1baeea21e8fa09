/** The messages and timeouts of the consensus protocol, and its view of the log. */
@NullMarked
package io.elastickv.jgroupsraft.internal.protocol.model;

import org.jspecify.annotations.NullMarked;
