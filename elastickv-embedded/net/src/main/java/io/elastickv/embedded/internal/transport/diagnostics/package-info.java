/** Shows the state of the Raft groups to JMX and to the probe tool of JGroups. */
@NullMarked
package io.elastickv.embedded.internal.transport.diagnostics;

import org.jspecify.annotations.NullMarked;
