package io.elastickv.embedded.workloads;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Functions;
import io.elastickv.api.OutcomeUnknownException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Runs computations and functions that compete for one counter. Each acknowledged update must be applied exactly once,
 * and a rejected update must not be applied.
 */
public final class CounterWorkload extends Workload {
    private static final String KEY = "k";
    private static final Codec<Long> NUMBERS = Codecs.int64();
    private static final String FUNCTION = "add";

    /**
     * The name of a function that is not registered on the cluster members, so each caller has to run the function
     * itself.
     */
    private static final String CALLERS_FUNCTION = "add-at-the-caller";

    private final Set<Long> results = ConcurrentHashMap.newKeySet();
    private final AtomicLong highest = new AtomicLong();
    private final AtomicLong unknown = new AtomicLong();

    public CounterWorkload(List<ElastickvNode> nodes, long seed) {
        super(nodes, seed);
        for (ElastickvNode node : nodes) {
            register(node);
            node.functions().register(CALLERS_FUNCTION, CounterWorkload::add);
        }
        repeat(
                4,
                (node, random) ->
                        count(() -> map(node).merge(KEY, 1L, Long::sum).orElseThrow()));
        repeat(2, (node, random) -> {
            String function = random.nextBoolean() ? FUNCTION : CALLERS_FUNCTION;
            count(() -> NUMBERS.decode(node.functions().call(function, map(node).storeKey(KEY), Bytes.empty())));
        });
    }

    /**
     * Registers the counter function on the node. Call this method on the cluster members too, so that a leader can run
     * the function.
     */
    public static void register(ElastickvNode node) {
        node.functions().register(FUNCTION, CounterWorkload::add);
    }

    private static Bytes add(Functions.Entry entry, Bytes argument) {
        entry.set(NUMBERS.encode(entry.value().map(NUMBERS::decode).orElse(0L) + 1));
        return entry.value().orElseThrow();
    }

    private static DistributedMap<String, Long> map(ElastickvNode node) {
        return node.map("counter", Codecs.utf8(), Codecs.int64());
    }

    private void count(LongSupplier increment) {
        long before = highest.get();
        try {
            long result = increment.getAsLong();
            expect(results.add(result) && result > before, result + " was given twice, or after " + before);
            highest.accumulateAndGet(result, Math::max);
        } catch (OutcomeUnknownException e) {
            unknown.incrementAndGet();
        }
    }

    @Override
    long check(ElastickvNode node) {
        long count = map(node).withTimeout(Duration.ofSeconds(30)).get(KEY).orElse(0L);
        expect(
                count >= highest.get() && count <= results.size() + unknown.get(),
                "counted to " + count + " with " + results.size() + " acknowledged");
        return results.size();
    }

    @Override
    public String toString() {
        return unknown + " of unknown outcome";
    }
}
