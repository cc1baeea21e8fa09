package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.Command.AtomicBatch;
import io.elastickv.embedded.internal.command.Command.Requirement;
import io.elastickv.embedded.internal.command.TransactionCommand.Part;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Builds the batch that a shard stores when a transaction prepares one slot. The batch's conditions must already have
 * been checked. The builder adds the keys' current expiry times to the batch, for two reasons:
 *
 * <ul>
 *   <li>A shared lock needs to know when the data that was read expires.
 *   <li>A backup can contain a put that is committed but not yet applied, and that put may ask to keep the key's
 *       current expiry. The key's old entry can be missing from the backup, so the restore must find the expiry time in
 *       the put itself.
 * </ul>
 */
final class IntentBatch {
    private final ShardStore store;
    private final Part part;
    private final long nowMillis;

    IntentBatch(ShardStore store, Part part, long nowMillis) {
        this.store = store;
        this.part = part;
        this.nowMillis = nowMillis;
    }

    /** Returns the batch that a prepare of cluster version 2 stores. */
    AtomicBatch legacy() {
        return new AtomicBatch(
                part.batch().requirements(),
                part.batch().steps().stream().map(this::withKnownExpiry).toList());
    }

    /** Returns the batch that a prepare of cluster version 3 stores. */
    AtomicBatch current() {
        if (!needsExpiryTimes()) {
            return part.batch();
        }
        List<Requirement> requirements =
                part.batch().requirements().stream().map(this::withKnownExpiry).toList();
        Set<ByteKey> changed = new HashSet<>();
        List<Command.Step> steps = new ArrayList<>();
        for (Command.Step step : part.batch().steps()) {
            boolean firstChange = !(step instanceof Command.Get) && changed.add(new ByteKey(step.key()));
            steps.add(firstChange ? withKnownExpiry(step) : step);
        }
        return new AtomicBatch(requirements, steps);
    }

    private boolean needsExpiryTimes() {
        for (Command.Step step : part.batch().steps()) {
            if (step instanceof Command.Put put && put.expiry() instanceof ExpiryChange.Keep) {
                return true;
            }
        }
        return !part.batch().requirements().isEmpty();
    }

    private Command.Step withKnownExpiry(Command.Step step) {
        if (!(step instanceof Command.Put put) || !(put.expiry() instanceof ExpiryChange.Keep)) {
            return step;
        }
        EntryInfo present = store.describe(part.slot(), put.key());
        return present == null || present.expiresAtMillis() <= nowMillis
                ? put
                : new Command.Put(
                        put.key(), put.value(), put.condition(), new ExpiryChange.At(present.expiresAtMillis()), false);
    }

    private Requirement withKnownExpiry(Requirement met) {
        boolean needsKey = met.condition() instanceof Precondition.Present
                || met.condition() instanceof Precondition.VersionIs
                || met.condition() instanceof Precondition.ValueIs;
        return needsKey ? unchanged(met.key(), Objects.requireNonNull(store.describe(part.slot(), met.key()))) : met;
    }

    private static Requirement unchanged(byte[] key, EntryInfo entry) {
        return new Requirement(key, new Precondition.Unchanged(entry.version(), entry.expiresAtMillis()));
    }
}
