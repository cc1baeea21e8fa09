package io.elastickv.embedded.corruption;

import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** Counts the outcomes of corruptions by file type and region. */
public final class OutcomeTable {

    /** The acceptable outcomes of a corruption. Any other outcome fails the test. */
    public enum Outcome {
        /** The node serves requests, and neither reported nor repaired the corruption. */
        NO_EFFECT("no effect"),
        /** The node reported the corruption and recovered from its own older checkpoint and log. */
        REPAIRED_ALONE("repaired alone"),
        /** The node reported the corrupt or missing data and fetched the data from the other members. */
        REPAIRED_FROM_PEERS("repaired from peers"),
        /** The node refused to start, with a message that names the file and the remedy. */
        REFUSED("refused");

        private final String text;

        Outcome(String text) {
            this.text = text;
        }
    }

    private final Map<String, Map<Outcome, Integer>> rows = new TreeMap<>();

    /** Records the outcome of one corruption. */
    public void add(Damage damage, Outcome outcome) {
        String what = damage.kind() == Damage.Kind.FLIP
                ? damage.region().name()
                : damage.region().kind() + ": " + damage.kind().name().toLowerCase(Locale.ROOT);
        rows.computeIfAbsent(what, any -> new EnumMap<>(Outcome.class)).merge(outcome, 1, Integer::sum);
    }

    /** Returns how many corruptions had the given outcome. */
    public int count(Outcome outcome) {
        return rows.values().stream()
                .mapToInt(row -> row.getOrDefault(outcome, 0))
                .sum();
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        text.append(String.format(Locale.ROOT, "%-52s", "damaged"));
        for (Outcome outcome : Outcome.values()) {
            text.append(String.format(Locale.ROOT, " %20s", outcome.text));
        }
        text.append('\n');
        rows.forEach((name, row) -> line(text, name, row));
        Map<Outcome, Integer> sum = new EnumMap<>(Outcome.class);
        for (Outcome outcome : Outcome.values()) {
            sum.put(outcome, count(outcome));
        }
        line(text, "all", sum);
        return text.toString();
    }

    private static void line(StringBuilder text, String name, Map<Outcome, Integer> row) {
        text.append(String.format(Locale.ROOT, "%-52s", name));
        for (Outcome outcome : Outcome.values()) {
            int count = row.getOrDefault(outcome, 0);
            text.append(String.format(Locale.ROOT, " %20s", count == 0 ? "" : "" + count));
        }
        text.append('\n');
    }
}
