package io.elastickv.embedded.internal.simulation;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.RangeCommand;
import io.elastickv.embedded.internal.command.field.KeyBounds;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.command.query.RangePage;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.raft.core.model.Role;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** The deliberate bugs in range operations, which the check of the partitions' histories must detect. */
enum PlantedRangeBug {
    /** A replica that considers itself the leader answers a range read without confirming its leadership. */
    RANGE_READS_WITHOUT_CONFIRMATION(new InRanges() {
        @Override
        Set<Fault.Kind> faults() {
            return EnumSet.of(Fault.Kind.CUT_LEADER_OFF, Fault.Kind.CAMPAIGN);
        }

        @Override
        boolean confirms(Replica replica, Query query) {
            return !(query instanceof RangeQuery && replica.group.status().role() == Role.LEADER);
        }
    }),

    /** A shard executes the retry of a range delete again. */
    RANGE_DELETES_ARE_REPEATED(new InRanges() {
        @Override
        Object apply(Replica replica, long index, byte[] payload) {
            Envelope envelope = CommandCodec.decode(payload);
            return replica.machine.apply(
                    index,
                    envelope.command() instanceof RangeCommand.Delete
                            ? CommandCodec.encode(new Envelope(0, 0, 0, envelope.timeMillis(), envelope.command()))
                            : payload);
        }
    }),

    /**
     * A large range delete, which frees its entries in the background, leaves the last entry of the range visible. The
     * delete's result still counts that entry as deleted.
     */
    A_LAZILY_DELETED_ENTRY_STAYS_VISIBLE(new InRanges() {
        @Override
        Object apply(Replica replica, long index, byte[] payload) {
            Envelope envelope = CommandCodec.decode(payload);
            if (envelope.command() instanceof RangeCommand.Delete delete
                    && replica.machine.query(new RangeQuery.Page(delete.slot(), delete.keys(), true, Partition.KEYS), 0)
                            instanceof RangePage page
                    && page.items().size() > RangeCoverage.SMALL_RANGE_KEYS) {
                KeyBounds fewer =
                        new KeyBounds(delete.keys().from(), page.items().get(0).key());
                CommandResult result = replica.machine.apply(
                        index, replacing(envelope, new RangeCommand.Delete(delete.slot(), fewer)));
                return result instanceof CommandResult.Count count
                        ? new CommandResult.Count(count.count() + 1)
                        : result;
            }
            return replica.machine.apply(index, payload);
        }
    }),

    /** The target of a merge ignores the range deletes that the source applied during the copy. */
    A_MERGE_RESTORES_DELETED_RANGES(new InRanges() {
        @Override
        Object apply(Replica replica, long index, byte[] payload) {
            Envelope envelope = CommandCodec.decode(payload);
            if (envelope.command() instanceof OwnershipCommand.CopyPart part) {
                Command without = new OwnershipCommand.CopyPart(
                        part.id(), part.number(), part.isLast(), List.of(), part.removedKeys(), part.data());
                return replica.machine.apply(index, replacing(envelope, without));
            }
            return replica.machine.apply(index, payload);
        }
    }),

    /**
     * A shard receives a page request for a partition that has moved to another shard, and wrongly returns an empty
     * page.
     */
    PAGES_OF_MOVED_PARTITIONS_ARE_EMPTY(new InRanges() {
        @Override
        QueryResult answer(Query query, QueryResult real) {
            return query instanceof RangeQuery.Page page && real instanceof QueryResult.WrongShard
                    ? new RangePage(List.of(), null, page.slot())
                    : real;
        }
    });

    @SuppressWarnings("ImmutableEnumChecker") // Mutations are stateless.
    final Mutation mutation;

    PlantedRangeBug(Mutation mutation) {
        this.mutation = mutation;
    }

    static byte[] replacing(Envelope envelope, Command command) {
        return CommandCodec.encode(new Envelope(
                envelope.sessionId(),
                envelope.openedMillis(),
                envelope.sequence(),
                envelope.ackedBelow(),
                envelope.timeMillis(),
                command));
    }

    private static class InRanges extends Mutation {

        @Override
        boolean needsElasticity() {
            return true;
        }

        @Override
        boolean needsPartitions() {
            return true;
        }
    }
}
