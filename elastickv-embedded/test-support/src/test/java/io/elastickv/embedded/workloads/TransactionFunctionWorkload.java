package io.elastickv.embedded.workloads;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.OutcomeUnknownException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * Checks that each call of a transaction function takes effect exactly once. The function takes the next number from a
 * counter, stores the number under a key of that call (the receipt), and returns the number.
 *
 * <p>The stored numbers (receipts) expose two kinds of errors:
 *
 * <ul>
 *   <li>A call took effect twice. Its second number has overwritten its first number, so the first number is missing.
 *   <li>A retried call returned a wrong result. The returned number differs from the stored number.
 * </ul>
 */
public final class TransactionFunctionWorkload extends Workload {
    private static final String FUNCTION = "draw";
    private static final Codec<Long> NUMBERS = Codecs.int64();

    private final String prefix;
    private final AtomicLong calls = new AtomicLong();
    private final AtomicLong highest = new AtomicLong();
    private final Map<String, Long> acknowledged = new ConcurrentHashMap<>();
    private final Set<String> unknown = ConcurrentHashMap.newKeySet();

    /** @param oneSlot whether all keys are in one slot, or in different slots */
    public TransactionFunctionWorkload(List<ElastickvNode> nodes, long seed, boolean oneSlot) {
        super(nodes, seed);
        this.prefix = oneSlot ? "{draws}" : "draws";
        nodes.forEach(TransactionFunctionWorkload::register);
        repeat(3, (node, random) -> draw(node));
    }

    /** Registers the function. The members need the function too, so that calls run at the leaders. */
    public static void register(ElastickvNode node) {
        node.functions().registerTransaction(FUNCTION, (tx, keys, receipt) -> {
            long last = tx.get(keys.get(0)).map(NUMBERS::decode).orElse(0L);
            long copy = tx.get(keys.get(1)).map(NUMBERS::decode).orElse(0L);
            if (last != copy) {
                throw new IllegalStateException("the counter is " + last + ", but its copy is " + copy);
            }
            Bytes number = NUMBERS.encode(last + 1);
            List.of(keys.get(0), keys.get(1), receipt).forEach(key -> tx.put(key, number));
            return number;
        });
    }

    private DistributedMap<String, Long> receipts(ElastickvNode node) {
        return node.map(prefix.startsWith("{") ? "local-receipts" : "spread-receipts", Codecs.utf8(), NUMBERS);
    }

    private List<Bytes> counters() {
        return List.of(Bytes.utf8(prefix + ":counter"), Bytes.utf8(prefix + ":copy"));
    }

    private void draw(ElastickvNode node) {
        String call = prefix + calls.incrementAndGet();
        long before = highest.get();
        try {
            long number = NUMBERS.decode(node.functions()
                    .transact(FUNCTION, counters(), receipts(node).storeKey(call)));
            acknowledged.put(call, number);
            expect(number > before, call + " drew " + number + " after " + before + " had been returned");
            highest.accumulateAndGet(number, Math::max);
        } catch (OutcomeUnknownException e) {
            unknown.add(call);
        }
    }

    @Override
    long check(ElastickvNode node) {
        long last = node.store()
                .withTimeout(Duration.ofSeconds(30))
                .get(counters().get(0))
                .map(found -> NUMBERS.decode(found.value()))
                .orElse(0L);
        Map<String, Long> receipts = receipts(node).withTimeout(Duration.ofSeconds(30)).range().stream()
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
        acknowledged.forEach((call, number) -> expect(
                number.equals(receipts.get(call)),
                call + " returned " + number + ", but its receipt is " + receipts.get(call)));
        receipts.keySet()
                .forEach(call -> expect(
                        acknowledged.containsKey(call) || unknown.contains(call), call + " was refused, and applied"));
        // A call of unknown outcome may still take effect after the counter was read.
        expect(
                receipts.size() >= last
                        && receipts.values().stream()
                                .sorted()
                                .toList()
                                .equals(LongStream.rangeClosed(1, receipts.size())
                                        .boxed()
                                        .toList()),
                "the " + receipts.size() + " receipts are not the numbers from 1 to " + last);
        return acknowledged.size();
    }

    @Override
    public String toString() {
        return "keys " + prefix + ", " + unknown.size() + " of unknown outcome";
    }
}
