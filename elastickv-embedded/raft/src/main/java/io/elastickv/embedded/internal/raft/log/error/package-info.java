/** The exceptions of the write-ahead log. */
@NullMarked
package io.elastickv.embedded.internal.raft.log.error;

import org.jspecify.annotations.NullMarked;
