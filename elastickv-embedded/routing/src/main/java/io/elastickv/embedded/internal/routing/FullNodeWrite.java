package io.elastickv.embedded.internal.routing;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.KeyUse;
import io.elastickv.embedded.internal.command.TransactionPhase;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.TransactionAnswer;
import io.elastickv.embedded.internal.command.query.TransactionQuery;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.FullNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles one command that writes values to a shard with a replica on a full node (ADR 0072). The command is sent if
 * the current sizes of its keys show that the data will not grow. Any other command is refused, but first waits if
 * eviction is making room.
 *
 * <p>If one key of a batch may grow because another key shrinks, the batch additionally requires that the shrinking key
 * is unchanged. Otherwise, any number of concurrent batches could each spend the memory of the same deleted key.
 */
final class FullNodeWrite {
    private static final long POLL_NANOS = 20_000_000L;

    private final Router router;
    private final Requests requests;
    private final int slot;
    private final Command command;
    private final long deadlineNanos;
    private final BiConsumer<Command, Completion<CommandResult>> sender;
    private final Completion<CommandResult> completion;

    /** The end of the wait for room, which leaves half of the time for the write itself. */
    private final long waitUntilNanos;

    /** The bytes that this command occupies until it is sent. */
    private final int heldBytes;

    /** @param sender sends a command although a node is full */
    public FullNodeWrite(
            Router router,
            int slot,
            Command command,
            long deadlineNanos,
            BiConsumer<Command, Completion<CommandResult>> sender,
            Completion<CommandResult> completion) {
        this.router = router;
        // The limit on the held bytes bounds the number of waiting reads.
        this.requests = new Requests(router, true);
        this.slot = slot;
        this.command = command;
        this.deadlineNanos = deadlineNanos;
        this.sender = sender;
        this.heldBytes = ByteWriter.sizeOf(command) + 512;
        this.waitUntilNanos =
                deadlineNanos - (deadlineNanos - router.scheduler().nanoTime()) / 2;
        this.completion = new Completion<>() {
            @Override
            public void success(CommandResult result) {
                router.fullNodes().held.add(-heldBytes);
                completion.success(result);
            }

            @Override
            public void failure(ElastickvException failure) {
                router.fullNodes().held.add(-heldBytes);
                completion.failure(failure);
            }
        };
    }

    /**
     * Starts handling the command, and returns false if too many commands are being handled already.
     *
     * @param patient whether a thread waits for the result, in which case the number of threads limits the commands
     */
    public boolean start(boolean patient) {
        if (patient) {
            router.fullNodes().held.add(heldBytes);
        } else if (!router.fullNodes().held.tryAdd(heldBytes)) {
            return false;
        }
        Command.AtomicBatch batch = asBatch(command);
        if (batch == null || !router.isActive(ClusterFeature.SHARD_READS)) {
            awaitRoom();
        } else {
            measure(batch, null);
        }
        return true;
    }

    /** Returns a batch that makes the same changes as a command, or null if the command changes several slots. */
    private static Command.@Nullable AtomicBatch asBatch(Command command) {
        KeyUse use = command.keyUse();
        List<Command.AtomicBatch> batches = use.batches();
        // The further batches of a write with fences have only conditions.
        boolean oneSlot =
                batches.stream().skip(1).allMatch(batch -> batch.steps().isEmpty());
        return oneSlot && !use.legacy() && command.phase() != TransactionPhase.PREPARE ? batches.get(0) : null;
    }

    /** A batch that was not applied, and the versions of the shrinking keys that the batch required. */
    private record Rejected(Map<Bytes, Long> required, CommandResult result) {}

    private void measure(Command.AtomicBatch batch, @Nullable Rejected earlier) {
        List<Bytes> keys = batch.steps().stream()
                .filter(step -> !(step instanceof Command.Get) && Growth.counts(step.key()))
                .map(step -> UnsafeBytes.wrap(step.key()))
                .distinct()
                .toList();
        TransactionQuery.Read sizes = TransactionQuery.Read.ofMetadata(
                slot, keys.stream().map(UnsafeBytes::array).toList());
        requests.read(slot, sizes, ReadConsistency.linearizable(), deadlineNanos, completion.afterStep(result -> {
            if (result instanceof TransactionAnswer.Found found && found.keys().size() == keys.size()) {
                decide(batch, keys, found.keys(), earlier);
            } else {
                awaitRoom();
            }
        }));
    }

    private void decide(
            Command.AtomicBatch batch,
            List<Bytes> keys,
            List<TransactionAnswer.KeyState> states,
            @Nullable Rejected earlier) {
        Map<Bytes, Integer> before = new HashMap<>();
        for (int i = 0; i < keys.size(); i++) {
            TransactionAnswer.KeyState state = states.get(i);
            before.put(keys.get(i), state.value() == null ? Growth.ABSENT : state.valueLength());
        }
        Map<Bytes, Integer> after = Growth.lengthsAfter(batch.steps(), before);
        Map<Bytes, Long> shrinking = new HashMap<>();
        long total = 0;
        boolean anyGrows = false;
        for (int i = 0; i < keys.size(); i++) {
            Bytes key = keys.get(i);
            long growth = Growth.of(key.length(), before.getOrDefault(key, 0), after.getOrDefault(key, 0));
            StoredValue stored = states.get(i).value();
            if (growth < 0 && stored != null) {
                shrinking.put(key, stored.version());
            }
            total += growth;
            anyGrows |= growth > 0;
        }
        if (earlier != null && earlier.required.equals(shrinking)) {
            completion.success(earlier.result); // One of the caller's own requirements was not met.
        } else if (total > 0) {
            awaitRoom();
        } else if (!anyGrows || command.phase() != TransactionPhase.NONE) {
            // A commit cannot be repeated under the same ID, so it gets no additional requirements.
            sender.accept(command, completion);
        } else {
            sendIfUnchanged(batch, shrinking);
        }
    }

    private void sendIfUnchanged(Command.AtomicBatch batch, Map<Bytes, Long> versions) {
        List<Command.Requirement> requirements = new ArrayList<>(batch.requirements());
        versions.forEach((key, version) ->
                requirements.add(new Command.Requirement(UnsafeBytes.array(key), new Precondition.VersionIs(version))));
        sender.accept(new Command.AtomicBatch(requirements, batch.steps()), completion.afterStep(result -> {
            if (!(result instanceof CommandResult.BatchDone done)) {
                completion.success(result);
            } else if (!done.applied()) {
                measure(batch, new Rejected(versions, result));
            } else {
                completion.success(
                        command instanceof Command.PutAll
                                ? new CommandResult.Count(batch.steps().size())
                                : result);
            }
        }));
    }

    private void awaitRoom() {
        FullNodes fullNodes = router.fullNodes();
        List<String> full = router.isShutDown()
                ? List.of()
                : fullNodes.among(router.openTable().ofSlot(slot));
        if (full.isEmpty()) {
            sender.accept(command, completion);
        } else if (fullNodes.expectsRoom() && router.scheduler().nanoTime() - waitUntilNanos < 0) {
            router.scheduler().after(POLL_NANOS, this::awaitRoom);
        } else {
            // The exception is created only now, because its stack trace is larger than most commands.
            completion.failure(FullNode.refusal(router.openTable().ofSlot(slot).id(), full));
        }
    }
}
