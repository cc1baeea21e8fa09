package io.elastickv.embedded.internal.simulation;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.ResultCodec;
import io.elastickv.embedded.internal.shard.ShardStateMachine.Ownership;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Observes the commands of all shards in the order in which they are first applied, and checks three properties:
 *
 * <ul>
 *   <li>A command takes effect only once.
 *   <li>The ownership epoch of the shard that serves a slot never decreases.
 *   <li>The versions of a key only increase.
 * </ul>
 */
final class OwnershipChecker {

    private record Sequenced(long session, long sequence) {}

    private record Owner(int shard, long epoch) {}

    private final Oracle oracle;
    private final Map<Sequenced, byte[]> results = new HashMap<>();
    private final Map<Integer, Owner> owners = new HashMap<>();
    private final Map<Integer, Long> versions = new HashMap<>();

    OwnershipChecker(Oracle oracle) {
        this.oracle = oracle;
    }

    /** Checks a command when the first replica of a shard applies it. */
    void applied(int shard, Ownership owned, byte[] payload, CommandResult result) {
        Envelope envelope = CommandCodec.decode(payload);
        byte[] key = key(envelope.command());
        if (key == null
                || result instanceof CommandResult.WrongShard
                || result instanceof CommandResult.SessionUnknown
                || result instanceof CommandResult.OutcomeForgotten) {
            return;
        }
        if (envelope.sessionId() != 0) {
            byte[] encoded = ResultCodec.encode(result);
            byte[] before = results.putIfAbsent(new Sequenced(envelope.sessionId(), envelope.sequence()), encoded);
            if (before != null) {
                if (!Arrays.equals(before, encoded)) {
                    oracle.violated(
                            "exactly once",
                            "command " + envelope.sequence() + " of session " + envelope.sessionId()
                                    + " has a different result when repeated in shard " + shard + ": " + result);
                }
                return;
            }
        }
        int slot = KeySlot.of(key);
        Owner owner = new Owner(shard, owned.epoch());
        Owner before = owners.put(slot, owner);
        if (before != null && (before.epoch > owner.epoch || (before.epoch == owner.epoch && before.shard != shard))) {
            oracle.violated("one owner", "slot " + slot + " is served by " + owner + " after " + before);
        }
        if (envelope.command() instanceof Command.Put && result instanceof CommandResult.Written written) {
            grows(slot, written.version(), written.applied());
        }
    }

    /** Checks that versions increase. All keys of a slot share one version sequence. */
    private void grows(int slot, long version, boolean isNew) {
        if (isNew && version > 0) { // Version 0 means that the value had already expired.
            Long before = versions.put(slot, version);
            if (before != null && before >= version) {
                oracle.violated("growing versions", "slot " + slot + ": version " + version + " after " + before);
            }
        }
    }

    private static byte @Nullable [] key(Command command) {
        if (command instanceof Command.Put put) {
            return put.key();
        } else if (command instanceof Command.Delete delete) {
            return delete.key();
        } else if (command instanceof Command.Increment increment) {
            return increment.key();
        } else if (command instanceof Command.AtomicBatch batch
                && !batch.steps().isEmpty()) {
            return key((Command) batch.steps().get(0));
        }
        return null;
    }
}
