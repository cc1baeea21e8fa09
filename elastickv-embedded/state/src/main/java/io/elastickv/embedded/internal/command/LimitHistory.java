package io.elastickv.embedded.internal.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.Fields;
import java.util.List;

/**
 * Limits the size of a shard's watch history, which holds the recent changes that watches read (ADR 0030). Each node
 * with a replica of the shard can set its own limit, and the smallest limit applies. The command also drops the changes
 * that have reached the age {@code maxAgeMillis}.
 *
 * <p>The command goes to the shard that owns {@code slot}. The result is {@link CommandResult.Done}. Requires cluster
 * version 3.
 *
 * @param node the node that sets its limit
 * @param replicas the nodes that have a replica of the shard; the limits of all other nodes are removed
 * @param maxBytes the size limit, or {@link #UNLIMITED} to remove the node's limit
 * @param maxAgeMillis changes of at least this age are dropped once, when this command is applied. The shard does not
 *     store the age as a limit. The age is measured by the timestamps in the shard's log.
 */
public record LimitHistory(int slot, String node, List<String> replicas, long maxBytes, long maxAgeMillis)
        implements HistoryCommand, KeyUse.None {

    /**
     * The value of {@code maxBytes} that means "this node sets no limit". A node sends this value if it has enough
     * memory for the largest watch history that a shard ever keeps.
     */
    public static final long UNLIMITED = Long.MAX_VALUE;

    @Override
    public CommandResult applyTo(Handler handler) {
        return handler.apply(this);
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putType(49);
        out.putVarint(slot).putBytes(node.getBytes(UTF_8)).putVarint(replicas.size());
        replicas.forEach(replica -> out.putBytes(replica.getBytes(UTF_8)));
        out.putVarint(maxBytes).putVarint(maxAgeMillis);
    }

    static LimitHistory read(ByteReader in) {
        return new LimitHistory(
                Fields.slot(in),
                Fields.owner(in),
                in.getList(in.getCount(1), () -> Fields.owner(in)),
                in.getVarint(),
                in.getVarint());
    }
}
