package io.elastickv.embedded.internal.routing;

import io.elastickv.api.OverloadedException;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.shared.FullNode;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the nodes whose disks are too small for the largest commands (ADR 0106). A follower cannot refuse an entry, so
 * a command that does not fit on a majority would block its shard. Thread-safe.
 */
public final class WriteLimits {
    /** The attribute with the size of the largest command that a node can store, in MiB. */
    public static final String ATTRIBUTE = "elastickv.largest-write";

    private final Map<String, Integer> mebibytesByNode = new ConcurrentHashMap<>();

    /** Puts this node's limit into its attributes. A limit of 0 means that every command fits. */
    public void announce(String self, Map<String, String> attributes, int mebibytes) {
        attributes.compute(ATTRIBUTE, (name, before) -> mebibytes == 0 ? null : Integer.toString(mebibytes));
        learn(self, attributes);
    }

    /** Records the limit in a node's attributes. The attributes of an unreachable node are empty. */
    public void learn(String node, Map<String, String> attributes) {
        String text = attributes.get(ATTRIBUTE);
        if (text != null && text.matches("[1-9][0-9]{0,3}")) {
            mebibytesByNode.put(node, Integer.parseInt(text));
        } else {
            mebibytesByNode.remove(node);
        }
    }

    /** Returns the reason for refusing a command that is too large for a replica's disk, and null otherwise. */
    @Nullable
    OverloadedException refusal(ShardRoute shard, Command command) {
        if (mebibytesByNode.isEmpty() || command.keyUse().batches().isEmpty()) {
            return null;
        }
        int mebibytes = ByteWriter.sizeOf(command) >> 20;
        for (String node : shard.replicas()) {
            int limit = mebibytesByNode.getOrDefault(node, Integer.MAX_VALUE);
            if (mebibytes >= limit) {
                return FullNode.tooLarge(shard.id(), node, limit);
            }
        }
        return null;
    }
}
