package io.elastickv.embedded.internal.backup;

import io.elastickv.embedded.internal.raft.Replica;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A local replica, with the operations that an export needs. All functions must be called on the group's event loop.
 *
 * @param group the replica
 * @param busy reports whether a copy-on-write view of the replica's state is already open for another purpose, and
 *     prevents an export
 * @param capture opens a copy-on-write view of the replica's state, or throws an {@link IllegalStateException} if
 *     another view is open
 * @param excerpt copies the entries of a small map; see {@link MapExcerpt#of}
 * @param keptWhenExpired returns the keys that are exported even if they have expired, because an unfinished
 *     transaction may still extend their lifetime
 * @param ephemeralKeys returns the keys that are not exported; the value of such a key must not outlive the lock
 *     session to which the key belongs
 */
public record ExportableShard(
        Replica group,
        BooleanSupplier busy,
        Supplier<CapturedState> capture,
        Function<byte[], Optional<CapturedState>> excerpt,
        Supplier<Set<ByteKey>> keptWhenExpired,
        Supplier<Set<ByteKey>> ephemeralKeys) {}
