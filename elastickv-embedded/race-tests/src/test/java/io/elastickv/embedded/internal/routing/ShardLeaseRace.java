package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.ExpiryRule;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.raft.LeasingFollower;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.util.List;

/** A follower with a read lease and a state machine on the heap storage. */
public final class ShardLeaseRace extends LeaseRace {
    private static final TransactionId TRANSACTION = new TransactionId(1, 1, 0, Long.MAX_VALUE);

    private final ShardStateMachine machine =
            ShardStateMachine.create(0, 1, SlotRanges.of(SLOT - 1, SLOT), StorageKind.HEAP, StorageOptions.DEFAULTS);
    private final LeasingFollower follower = new LeasingFollower(loop, machine, nodeLeases);
    private byte[] entry;
    private long index;

    public ShardLeaseRace() {
        attach(new ShardEndpoint(follower.group, machine, Runnable::run));
        receive(batch(put(FIRST, 0), put(SECOND, 0)));
        apply();
        acquire();
        expectLease();
    }

    @Override
    void write(int round) {
        if (round % 8 == 0) {
            revoke();
            writeElsewhere();
            receiveLastWrite();
            acquire();
        } else {
            receiveWrite();
            commit();
        }
        apply();
    }

    public void acquire() {
        follower.acquire();
    }

    public void revoke() {
        follower.revoke();
    }

    public void receiveWrite() {
        written++;
        receiveLastWrite();
    }

    public void receiveLastWrite() {
        int number = written;
        receive(batch(put(FIRST, number), put(SECOND, number)));
    }

    public void receiveClear() {
        written = ABSENT;
        receive(new Command.Clear());
    }

    public void receiveExpiry() {
        written = ABSENT;
        receive(new Command.AdvanceTime(EXPIRY_MILLIS));
    }

    public void receiveHandover() {
        receive(new OwnershipCommand.GiveSlots(1, 2, SLOT - 1, SLOT, 1));
    }

    /** Lets the first key's expiry pass while a transaction is removing that expiry, so the key is never absent. */
    public void rescueFirstKey() {
        Command.AtomicBatch rescue = batch(new Command.Expire(FIRST, ExpiryChange.NEVER, ExpiryRule.ALWAYS));
        receive(new TransactionCommand.PrepareSlots(TRANSACTION, List.of(new TransactionCommand.Part(SLOT, rescue))));
        apply();
        receive(new Command.AdvanceTime(EXPIRY_MILLIS));
        apply();
    }

    public void apply() {
        machine.apply(index, entry);
    }

    /** Continues two reads that found the lease unmarked just before an entry arrived. */
    public void readState() {
        for (byte[] key : KEYS) {
            check(0, ((QueryResult.Value) machine.query(new Query.Get(key), 0)).value());
        }
    }

    private void receive(Command command) {
        entry = CommandCodec.encode(Envelope.of(command));
        index = follower.receive(entry);
    }

    private static Command.AtomicBatch batch(Command.Step... steps) {
        return new Command.AtomicBatch(List.of(), List.of(steps));
    }

    private static Command.Put put(byte[] key, int number) {
        return new Command.Put(key, bytesOf(number), Precondition.ALWAYS, new ExpiryChange.At(EXPIRY_MILLIS), false);
    }
}
