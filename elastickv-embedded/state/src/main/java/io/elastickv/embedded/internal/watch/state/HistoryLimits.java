package io.elastickv.embedded.internal.watch.state;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.command.LimitHistory;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.servicestate.SystemEntries;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * The size limit of a shard's watch history (ADR 0030). Each node of the shard can set a limit through the log, and
 * there is also a built-in limit. The smallest of these limits applies.
 *
 * <p>The history size limits that the nodes have set are stored together in one internal entry, in the shard's first
 * slot. The constants of this class affect how replicas apply the log, so changing a constant changes the replicated
 * state. The public methods are thread-safe.
 */
public final class HistoryLimits {
    /** The built-in limit per slot, which adds up to 64 MiB over all slots of the cluster. */
    private static final long BYTES_PER_SLOT = 4 << 10;

    private static final long LEAST_BUILT_IN_BYTES = 2 << 20;

    private final SystemEntries entries;
    private volatile Map<String, Long> bytesByNode = Map.of();
    private long smallestBytes;

    HistoryLimits(SystemEntries entries) {
        this.entries = entries;
        Map<String, Long> stored = slots() == 0 ? null : entries.find(keyIn(entries.firstSlot), HistoryLimits::read);
        use(stored == null ? Map.of() : stored);
    }

    private static byte[] keyIn(int slot) {
        return ReservedKeys.system(ReservedKeys.HISTORY_LIMITS, slot, new byte[0]);
    }

    private static Map<String, Long> read(ByteReader in) {
        Map<String, Long> limits = new TreeMap<>();
        for (int count = in.getCount(3); count > 0; count--) {
            limits.put(in.getText(), in.getVarint());
        }
        return limits;
    }

    private void use(Map<String, Long> limits) {
        bytesByNode = Collections.unmodifiableMap(limits);
        smallestBytes = limits.values().stream().reduce(builtInBytes(), Math::min);
    }

    /** Returns the number of slots that the shard owns. */
    public int slots() {
        return entries.lastSlot - entries.firstSlot + 1;
    }

    /** Returns the limit that applies if no node has set a smaller one. */
    public long builtInBytes() {
        return Math.max(LEAST_BUILT_IN_BYTES, BYTES_PER_SLOT * slots());
    }

    /** Returns the limits that nodes have set, by node name. */
    public Map<String, Long> bytesByNode() {
        return bytesByNode;
    }

    long effectiveBytes() {
        return smallestBytes;
    }

    void set(LimitHistory command) {
        Map<String, Long> limits = new TreeMap<>(bytesByNode);
        limits.put(command.node(), command.maxBytes());
        limits.values().removeIf(bytes -> bytes == LimitHistory.UNLIMITED);
        limits.keySet().retainAll(command.replicas());
        use(limits);
        saveIn(entries.firstSlot);
    }

    void clear() {
        if (!bytesByNode.isEmpty()) {
            use(Map.of());
            saveIn(entries.firstSlot);
        }
    }

    /** Copies the limits to the slot, which is about to become the first slot of a shard. */
    void copyTo(int slot) {
        if (!bytesByNode.isEmpty()) {
            saveIn(slot);
        }
    }

    /**
     * Removes the other shard's size limits for watch history after a shard merge. Those limits are stored in one of
     * the merged slots, and so arrive together with the data. They do not apply here, because they were set by the
     * nodes that hosted the other shard.
     */
    void removeMerged() {
        entries.keysFrom(entries.firstSlot + 1, ReservedKeys.HISTORY_LIMITS).forEach(entries::remove);
    }

    private void saveIn(int slot) {
        Map<String, Long> limits = bytesByNode;
        if (limits.isEmpty()) {
            entries.remove(keyIn(slot));
        } else {
            entries.put(
                    keyIn(slot),
                    out -> {
                        out.putVarint(limits.size());
                        limits.forEach((node, bytes) -> out.putText(node).putVarint(bytes));
                    },
                    0);
        }
    }
}
