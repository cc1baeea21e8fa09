package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;

import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.KeySlot;
import io.elastickv.api.OrderedCodecs;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.DeleteUnchanged;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Overfills a bounded map and reads ranges across the map, so that the replicas evict entries from an indexed map.
 * After each log entry, an index must have exactly the stored keys. At the end, the map must shrink to its maximum
 * size.
 */
final class MapWorkload extends Workload {

    private static final String NAME = "bounded";
    private static final byte[] PREFIX = ReservedKeys.mapPrefix(NAME);
    private static final int MAX_SIZE = 200;
    private static final int KEYS = 1_000;
    private static final int KEYS_PER_PUT = 40;

    private long size = Long.MAX_VALUE;

    MapWorkload(ServiceRun run, SplittableRandom random) {
        super(run, random);
    }

    private static DistributedMap<Long, String> map(ClientLayer client) {
        return client.map(NAME, OrderedCodecs.int64(), Codecs.utf8()).withMaxSize(MAX_SIZE);
    }

    /** Reviews the indexes far more often than a real node does, because a run lasts only a few seconds. */
    @Override
    void processStarted(ClientLayer client) {
        client.scheduler.every(100 * MILLI, () -> {
            for (Replica replica : client.process.replicas.values()) {
                replica.machine.reviewIndexes(0);
                for (int steps = random.nextInt(100); steps > 0; steps--) {
                    replica.machine.maintain();
                }
            }
        });
    }

    @Override
    void startCall(ClientLayer client) {
        Map<Long, String> entries = new TreeMap<>();
        random.longs(KEYS_PER_PUT, 0, KEYS).forEach(key -> entries.put(key, ""));
        run.call(client, "put of " + entries.size() + " entries")
                .withoutTimeout()
                .async(() -> map(client).async().putAll(entries), done -> {});
        if (client.isUpgraded()) {
            readRange(client, random.nextLong(KEYS));
        }
    }

    private void readRange(ClientLayer client, long from) {
        ServiceCall call = run.call(client, "range from " + from).withoutTimeout();
        call.async(() -> map(client).range().from(from).async().list(KEYS), entries -> {
            List<Long> keys = entries.stream().map(Map.Entry::getKey).toList();
            if (!keys.equals(
                    keys.stream().filter(key -> key >= from).distinct().sorted().toList())) {
                run.violated("map ranges", call + " returned the keys " + keys);
            }
        });
    }

    @Override
    void applied(Replica replica, byte[] payload) {
        ShardStateMachine shard = replica.machine;
        var owned = shard.ownership().slots();
        List<byte[]> indexed = shard.store().orderedKeys(KeyInterval.withPrefix(PREFIX), false, KEYS);
        if (indexed == null || owned.isEmpty()) {
            return;
        }
        Object[] stored = shard.store().keys(owned.first(), owned.last(), PREFIX, KEYS).stream()
                .sorted(Arrays::compareUnsigned)
                .toArray();
        // During a merge, the store also holds keys that the shard does not own yet.
        if (!Arrays.deepEquals(
                stored,
                indexed.stream().filter(key -> owned.contains(KeySlot.of(key))).toArray())) {
            run.violated("map index", "the index of shard " + replica.groupId + " differs from the stored keys");
        }
        if (CommandCodec.decode(payload).command() instanceof DeleteUnchanged) {
            run.reached(ServiceSituation.EVICTION_FROM_INDEXED_MAP);
        }
    }

    @Override
    @Nullable
    String unmetCondition() {
        if (size <= MAX_SIZE) {
            return null;
        }
        ClientLayer client = anyOf(run.clients());
        run.call(client, "size of the map").async(() -> map(client).async().size(), counted -> size = counted);
        return "the bounded map has " + size + " entries";
    }
}
