package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.lifecycle.membership.JoinProtocol.Join;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides on a member whether a new node may join. A node from a copy of the meeting place knows the members' addresses
 * and their secret, but belongs to another environment. A node behind a firewall reaches the members, but the next
 * instances could not fetch its data. Thread-safe; the check blocks.
 */
final class JoinCheck implements Function<Join, Answer> {

    private static final Logger LOG = LoggerFactory.getLogger(JoinCheck.class);

    /** A node that is missing because the record has just been repaired lists itself again within this time. */
    private static final long RELIST_MILLIS = 1_000;

    private final NodeContext context;
    private final @Nullable RecordStore records;
    private final OncePerInterval warnings = new OncePerInterval(Duration.ofMinutes(1));

    /** Creates the check. Without a meeting place, {@code records} is null. */
    JoinCheck(NodeContext context, @Nullable RecordStore records) {
        this.context = context;
        this.records = records;
    }

    @Override
    public Answer apply(Join join) {
        if (context.directory() != null
                && join.nodeId().equals(context.directory().nodeId())) {
            return Answer.DONE; // This node leads a rebuilt catalog that does not list it.
        }
        String unreachable = context.config().deployment().disposable() ? whyUnreachable(join) : null;
        if (unreachable != null) {
            return Answer.later(warn(
                    join,
                    "the members cannot connect to the new node at " + join.address() + " ("
                            + unreachable
                            + "). Give the node an address that the members can reach, or give the node its own"
                            + " meeting place"));
        }
        try {
            if (records == null
                    || !join.listed()
                    || lists(records, join)
                    || (context.config().environment().pause(RELIST_MILLIS) && lists(records, join))) {
                return Answer.DONE;
            }
        } catch (IOException e) {
            return Answer.later("the member cannot read its meeting place: " + e.getMessage());
        }
        return Answer.refused(warn(
                join,
                "the new node is not listed in the meeting place of the running cluster, so"
                        + " it uses another meeting place, probably a copy. To give the new node its own"
                        + " cluster, delete the rows of elastickv_records and elastickv_streams in the"
                        + " copy, empty the copied directory or prefix, or set another cluster name"));
    }

    private static boolean lists(RecordStore records, Join join) throws IOException {
        return records.read().instances.containsKey(join.nodeId());
    }

    /** Opens a new connection, because the transport would reuse the connection that the new node has opened. */
    private @Nullable String whyUnreachable(Join join) {
        try {
            return context.channel().nameAt(join.address()).equals(join.name()) ? null : "another node answers there";
        } catch (IOException e) {
            return e.toString();
        }
    }

    private String warn(Join join, String reason) {
        if (warnings.tryAcquire(context.config().environment().nanoTime())) {
            LOG.warn(
                    "node {} does not admit node {} at {}: {}",
                    context.config().name(),
                    join.name(),
                    join.address(),
                    reason);
        }
        return reason;
    }
}
