/** Connects the channel to JMX and to the probe tool of JGroups. */
@NullMarked
package io.elastickv.jgroupsraft.internal.channel.diagnostics;

import org.jspecify.annotations.NullMarked;
