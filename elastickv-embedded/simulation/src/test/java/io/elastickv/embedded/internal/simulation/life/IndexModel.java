package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;

import io.elastickv.api.KeyRange;
import io.elastickv.api.MapIndex;
import io.elastickv.api.NotAppliedException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Records the writes to a map whose values are an ID, a colon and one letter per term, and checks query results. */
final class IndexModel {

    static final String VIOLATION = "a query disagrees with the model";

    /** A write whose outcome stays unknown may take effect at any later time. */
    static final class Write {
        final @Nullable String value;
        final long beganNanos;
        final long expiresNanos;
        long acknowledgedNanos = Long.MAX_VALUE;

        Write(@Nullable String value, long beganNanos, long expiresNanos) {
            this.value = value;
            this.beganNanos = beganNanos;
            this.expiresNanos = expiresNanos;
        }
    }

    /** The number of times that a query had to return a particular entry. */
    long certainMatches;

    private final Life life;
    private final Map<String, List<Write>> writes = new TreeMap<>();

    IndexModel(Life life, List<String> keys) {
        this.life = life;
        for (String key : keys) {
            Write absent = new Write(null, -2, Long.MAX_VALUE);
            absent.acknowledgedNanos = -1;
            writes.put(key, new ArrayList<>(List.of(absent)));
        }
    }

    /** Runs a call that sets the keys to a value, or removes the keys if the value is null. */
    void write(List<String> keys, @Nullable String value, long expiresNanos, Runnable call) {
        Write write = new Write(value, life.now(), expiresNanos);
        keys.forEach(key -> writes.get(key).add(write));
        try {
            call.run();
            write.acknowledgedNanos = life.now();
        } catch (NotAppliedException e) {
            keys.forEach(key -> writes.get(key).remove(write));
            throw e;
        }
    }

    /** Returns the values that a key may have had since a time, with null for its absence. */
    private Set<@Nullable String> possible(String key, long sinceNanos) {
        long replacedBefore = writes.get(key).stream()
                .filter(write -> write.acknowledgedNanos < sinceNanos)
                .mapToLong(write -> write.beganNanos)
                .max()
                .orElseThrow();
        Set<@Nullable String> values = new HashSet<>();
        for (Write write : writes.get(key)) {
            if (write.acknowledgedNanos >= replacedBefore && write.expiresNanos > sinceNanos - 2 * MILLI) {
                values.add(write.value);
            }
            if (write.acknowledgedNanos >= replacedBefore && write.expiresNanos < life.now() + 2 * MILLI) {
                values.add(null);
            }
        }
        return values;
    }

    /** Runs one of a query's operations, and checks the result. */
    void check(MapIndex<String, String, String> query, Predicate<String> condition, boolean mayPage) {
        long beganNanos = life.now();
        int operation = life.random.nextInt(mayPage ? 4 : 3);
        List<Map.Entry<String, String>> entries =
                operation == 2 ? query.list(1_000) : operation == 3 ? pages(query) : List.of();
        List<String> keys = operation == 1
                ? query.keys(1_000)
                : entries.stream().map(Map.Entry::getKey).toList();
        long count = operation == 0 ? query.count() : keys.size();
        Predicate<@Nullable String> matches = value -> value != null && condition.test(value);
        List<String> required = writes.keySet().stream()
                .filter(key -> possible(key, beganNanos).stream().allMatch(matches))
                .toList();
        List<String> allowed = writes.keySet().stream()
                .filter(key -> possible(key, beganNanos).stream().anyMatch(matches))
                .toList();
        certainMatches += required.size();
        life.check(
                count >= required.size()
                        && count <= allowed.size()
                        && allowed.containsAll(keys)
                        && Set.copyOf(keys).size() == keys.size()
                        && (operation == 0 || keys.containsAll(required))
                        && entries.stream()
                                .allMatch(entry -> matches.test(entry.getValue())
                                        && possible(entry.getKey(), beganNanos).contains(entry.getValue())),
                () -> VIOLATION + ": " + count + " " + keys + entries + ", required " + required + ", allowed "
                        + allowed);
    }

    private static List<Map.Entry<String, String>> pages(MapIndex<String, String, String> query) {
        List<Map.Entry<String, String>> all = new ArrayList<>();
        String cursor = null;
        do {
            KeyRange.Page<String, String> page = query.page(cursor, 3);
            all.addAll(page.entries());
            cursor = page.nextCursor();
        } while (cursor != null);
        return all;
    }
}
