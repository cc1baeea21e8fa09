package io.elastickv.embedded.internal.shard;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A state machine that owns all slots, with a log index and a clock that tests control. */
public final class ShardFixture implements AutoCloseable {

    public static final StorageOptions SMALL = new StorageOptions(2048, 64, 2, 64);

    public final ShardStateMachine machine;
    public long index;
    public long nowMillis = 1_000;

    public ShardFixture(StorageKind engine) {
        this(engine, SMALL, SlotRanges.of(0, 16383));
    }

    public ShardFixture(StorageKind engine, StorageOptions options, SlotRanges owned) {
        machine = ShardStateMachine.create(1, 7, owned, engine, options);
    }

    public CommandResult apply(Command command) {
        return apply(0, 0, 0, command);
    }

    public CommandResult apply(long session, long sequence, long ackedBelow, Command command) {
        return applyForeign(session, 0, sequence, ackedBelow, command);
    }

    public CommandResult applyForeign(
            long session, long openedMillis, long sequence, long ackedBelow, Command command) {
        byte[] encoded = CommandCodec.encode(new Envelope(session, openedMillis, sequence, ackedBelow, 0, command));
        CommandCodec.stampTime(encoded, nowMillis);
        return machine.apply(++index, encoded);
    }

    /** Applies an entry as a replica does, which first lets a store on disk load the entry's data. */
    static CommandResult prepareAndApply(ShardStateMachine machine, long index, byte[] envelope) {
        CompletableFuture<?> prepared = machine.prepare(envelope, List::of);
        if (prepared != null) {
            prepared.join();
        }
        return machine.store().disk() instanceof SlowDisk disk
                ? disk.checkReads(machine, envelope, () -> machine.apply(index, envelope))
                : machine.apply(index, envelope);
    }

    public CommandResult put(String key, String value) {
        return apply(new Command.Put(b(key), b(value), Precondition.ALWAYS, ExpiryChange.NEVER, false));
    }

    public CommandResult put(String key, String value, ExpiryChange expiry) {
        return apply(new Command.Put(b(key), b(value), Precondition.ALWAYS, expiry, false));
    }

    public QueryResult query(Query query) {
        return machine.query(query, nowMillis);
    }

    public String get(String key) {
        StoredValue value = ((QueryResult.Value) query(new Query.Get(b(key)))).value();
        return value == null ? null : new String(value.value(), UTF_8);
    }

    public static byte[] b(String text) {
        return text.getBytes(UTF_8);
    }

    @Override
    public void close() {
        machine.close();
    }
}
