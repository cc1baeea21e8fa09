/**
 * Defines the commands in a shard's log, their results, the read-only queries, and the binary encodings of all of
 * these. In the log, each command is wrapped in an envelope, which adds the client's session and the leader's time.
 *
 * <p>This package performs no I/O and uses no clocks, threads or third-party libraries.
 *
 * <p>The records do not copy arrays. A caller must not modify an array after passing the array to a record, and must
 * not modify an array that a record returns.
 */
@NullMarked
package io.elastickv.embedded.internal.command;

import org.jspecify.annotations.NullMarked;
