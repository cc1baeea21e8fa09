package io.elastickv.embedded.internal.simulation;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.CoordinationCommand;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.TransactionResult;
import io.elastickv.embedded.internal.command.field.KeyChange;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.Ticket;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.command.query.SlotAnswer;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.simulation.ServicePlan.Kind;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The deliberate bugs in the services. Each bug changes the commands that the shards apply or the answers that they
 * give, in the way that a defect in the production code would.
 */
enum PlantedServiceBug {
    /** A commit does not validate the keys that the transaction has only read, which allows write skew. */
    READ_ONLY_KEYS_ARE_NOT_VALIDATED(
            "strict serializability",
            new InBatches(
                    Kind.LISTS,
                    batch -> without(
                            batch,
                            required -> batch.steps().stream()
                                    .noneMatch(step -> Arrays.equals(step.key(), required.key()))))),

    /** The resolver discards the intents of a transaction that has committed. */
    THE_RESOLVER_ABORTS_COMMITTED_TRANSACTIONS("consistent reads", new InService(Kind.BANK) {
        @Override
        Object apply(Replica replica, long index, byte[] payload) {
            CommandResult result = replica.machine.apply(index, payload);
            return result instanceof TransactionResult.Decided decided && decided.committed()
                    ? new TransactionResult.Decided(false, true, decided.millis())
                    : result;
        }
    }),

    /** A commit does not validate the ranges that the transaction has read. */
    RANGES_ARE_NOT_VALIDATED(
            RangeWorkload.PROPERTY,
            new InBatches(
                    Kind.RANGES,
                    batch -> without(batch, required -> required.condition() instanceof Precondition.RangeUnchanged))),

    /** The result of a function is not stored with its writes, so a call that is repeated runs again. */
    FUNCTION_RESULTS_ARE_NOT_STORED(
            "exactly once",
            new InBatches(
                    Kind.LISTS,
                    batch -> new Command.AtomicBatch(
                            batch.requirements(),
                            batch.steps().stream()
                                    .map(PlantedServiceBug::withoutFunctionResult)
                                    .toList()))),

    /** An enqueue advances the queue's head, but does not store the message. */
    MESSAGES_ARE_NOT_STORED("queue", withoutQueueSteps(Command.Put.class, "m")),

    /** An acknowledgement reports success, but deletes neither the message nor its timer. */
    ACKNOWLEDGEMENTS_DELETE_NOTHING("queue", withoutQueueSteps(Command.Delete.class, "mrl")),

    /** A receive does not store the message's timer, so the message can neither be acknowledged nor delivered again. */
    VISIBILITY_TIMEOUTS_ARE_NOT_STORED("liveness", withoutQueueSteps(Command.Put.class, "rl")),

    /** A write takes effect although its fence is no longer held. */
    FENCES_ARE_NOT_CHECKED(
            FencedCounter.PROPERTY,
            new InBatches(
                    Kind.LOCKS,
                    batch -> without(batch, required -> required.condition() instanceof Precondition.Held))),

    /**
     * A shard expires a lock's lease after only half of the lease time. The lock passes to the next holder while the
     * old holder still relies on the lease.
     */
    LEASES_EXPIRE_EARLY(LockWorkload.EXCLUSION, new InService(Kind.LOCKS) {
        @Override
        Command rewrite(Command command) {
            if (command instanceof CoordinationCommand.Acquire acquire) {
                Ticket asked = acquire.ticket();
                Ticket shorter = new Ticket(
                        asked.id(), asked.permits(), asked.capacity(), asked.leaseMillis() / 2, asked.owner());
                return new CoordinationCommand.Acquire(
                        acquire.slot(), acquire.session(), shorter, acquire.name(), acquire.waits(), acquire.value());
            }
            return command;
        }
    }),

    /**
     * A shard confirms the renewal of an election lease, but does not record the renewal. When the old lease ends, the
     * shard grants the leadership to a second candidate.
     */
    RENEWALS_ARE_NOT_RECORDED(ElectionWorkload.PROPERTY, new InService(Kind.ELECTIONS) {
        @Override
        Command rewrite(Command command) {
            return command instanceof CoordinationCommand.Renew renew
                    ? new CoordinationCommand.Renew(renew.slot(), renew.session(), List.of())
                    : command;
        }
    }),

    /** The session of a dead node never ends, so its ephemeral entries remain. */
    SESSIONS_NEVER_EXPIRE("liveness: member", new InService(Kind.EPHEMERAL_ENTRIES) {
        @Override
        Command rewrite(Command command) {
            return command instanceof CoordinationCommand.EndSession end
                    ? new CoordinationCommand.EndSession(end.slot(), end.session(), List.of())
                    : command;
        }
    }),

    /** Increments are combined although the key is watched, so the watcher misses values. */
    WATCHED_INCREMENTS_ARE_COMBINED(CounterWorkload.WATCHED, new InService(Kind.COUNTERS) {
        @Override
        Command rewrite(Command command) {
            return CounterWorkload.isSum(command) ? without((Command.AtomicBatch) command, required -> true) : command;
        }
    }),

    /** Combined increments are sent again singly although their sum has taken effect. */
    AN_APPLIED_SUM_COUNTS_AS_REFUSED("exactly once", new InService(Kind.COUNTERS) {
        @Override
        Object apply(Replica replica, long index, byte[] payload) {
            CommandResult result = replica.machine.apply(index, payload);
            return result instanceof CommandResult.BatchDone
                            && CounterWorkload.isSum(
                                    CommandCodec.decode(payload).command())
                    ? new CommandResult.BatchDone(false, List.of())
                    : result;
        }
    }),

    /** An answer with several changes omits the first change. */
    A_POLL_SKIPS_A_CHANGE(
            WatchHistory.PROPERTY,
            new InPolls(changes -> changes.size() < 2 ? changes : changes.subList(1, changes.size()))),

    /** An answer with several changes repeats the last change. */
    A_POLL_REPEATS_A_CHANGE(
            WatchHistory.PROPERTY,
            new InPolls(changes -> changes.size() < 2
                    ? changes
                    : Stream.concat(changes.stream(), Stream.of(changes.get(changes.size() - 1)))
                            .toList()));

    /** The expected start of the violation message. Only a violation with this message counts as detecting the bug. */
    final String symptom;

    @SuppressWarnings("ImmutableEnumChecker") // Mutations are stateless.
    final Mutation mutation;

    PlantedServiceBug(String symptom, Mutation mutation) {
        this.symptom = symptom;
        this.mutation = mutation;
    }

    /** Drops the steps of one type on the queue entries whose kind is one of the given letters. */
    private static InBatches withoutQueueSteps(Class<? extends Command.Step> type, String kinds) {
        Predicate<Command.Step> dropped = step -> {
            if (!type.isInstance(step) || HiddenKeys.spaceOf(step.key()) != HiddenKeys.QUEUE) {
                return false;
            }
            byte[] name = HiddenKeys.nameOf(Bytes.copyOf(step.key()));
            return kinds.indexOf(name[1 + name[0]]) >= 0;
        };
        return new InBatches(
                Kind.QUEUES,
                batch -> new Command.AtomicBatch(
                        batch.requirements(),
                        batch.steps().stream()
                                .map(step -> dropped.test(step) ? new Command.Get(step.key()) : step)
                                .toList()));
    }

    /**
     * Disables each precondition in {@code batch} that matches {@code ignored}, by replacing it with a precondition
     * that always holds. The precondition is not simply removed, because its key must still be locked.
     */
    private static Command.AtomicBatch without(Command.AtomicBatch batch, Predicate<Command.Requirement> ignored) {
        return new Command.AtomicBatch(
                batch.requirements().stream()
                        .map(required -> ignored.test(required)
                                ? new Command.Requirement(required.key(), Precondition.ALWAYS)
                                : required)
                        .toList(),
                batch.steps());
    }

    private static Command.Step withoutFunctionResult(Command.Step step) {
        return ReservedKeys.isSystem(step.key()) && ReservedKeys.kindOf(step.key()) == ReservedKeys.FUNCTION_RESULTS
                ? new Command.Get(step.key())
                : step;
    }

    private static class InService extends Mutation {
        private final Kind workload;

        InService(Kind workload) {
            this.workload = workload;
        }

        /** Returns the command that the shard applies in place of the command in its log. */
        Command rewrite(Command command) {
            return command;
        }

        @Override
        Set<Kind> workloads() {
            return Set.of(workload);
        }

        @Override
        Object apply(Replica replica, long index, byte[] payload) {
            Envelope envelope = CommandCodec.decode(payload);
            return replica.machine.apply(index, PlantedRangeBug.replacing(envelope, rewrite(envelope.command())));
        }
    }

    /** A bug that changes the requirements and steps of each commit. */
    private static final class InBatches extends InService {
        private final UnaryOperator<Command.AtomicBatch> change;

        InBatches(Kind workload, UnaryOperator<Command.AtomicBatch> change) {
            super(workload);
            this.change = change;
        }

        @Override
        Command rewrite(Command command) {
            if (command instanceof TransactionCommand.PrepareSlots prepare) {
                return new TransactionCommand.PrepareSlots(prepare.id(), changed(prepare.parts()));
            } else if (command instanceof TransactionCommand.CommitSlots commit) {
                return new TransactionCommand.CommitSlots(commit.id(), commit.preparedSlots(), changed(commit.parts()));
            }
            return command;
        }

        private List<TransactionCommand.Part> changed(List<TransactionCommand.Part> parts) {
            return parts.stream()
                    .map(part -> new TransactionCommand.Part(part.slot(), change.apply(part.batch())))
                    .toList();
        }
    }

    /** A bug that alters the list of watch events in each response that a shard sends to a polling node. */
    private static final class InPolls extends InService {
        private final UnaryOperator<List<KeyChange>> change;

        InPolls(UnaryOperator<List<KeyChange>> change) {
            super(Kind.WATCHES);
            this.change = change;
        }

        @Override
        QueryResult answer(Query query, QueryResult real) {
            return real instanceof SlotAnswer.Changes answer
                    ? new SlotAnswer.Changes(
                            answer.status(),
                            answer.parts().stream()
                                    .map(part -> new SlotAnswer.Changes.Part(change.apply(part.changes()), part.next()))
                                    .toList())
                    : real;
        }
    }
}
