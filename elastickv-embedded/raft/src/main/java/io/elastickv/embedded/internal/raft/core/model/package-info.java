/** The inputs and outputs of the Raft algorithm: settings, messages, log entries and effects. */
@NullMarked
package io.elastickv.embedded.internal.raft.core.model;

import org.jspecify.annotations.NullMarked;
