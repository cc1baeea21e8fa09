/**
 * Defines the commands in a shard's log, their results, the read-only queries, and the binary encodings of all of
 * these. In the log, each command is wrapped in an envelope, which adds the client's session and the leader's time.
 *
 * <p>This package performs no I/O and uses no clocks, threads or third-party libraries. A record takes ownership of the
 * arrays passed to it, and the caller must not modify them afterwards. Arrays that a record returns must not be
 * modified either.
 *
 * <p>Large because all subtypes of a sealed type must be in the same package, together with the values that they carry.
 */
@NullMarked
package io.elastickv.embedded.internal.command;

import org.jspecify.annotations.NullMarked;
