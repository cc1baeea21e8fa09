package io.elastickv.embedded.internal.simulation.life;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Compares the check of the counters with a search through all orders of the calls. */
class CounterHistoryTest {
    private static final int NEVER = Integer.MAX_VALUE;

    private record Operation(boolean increments, int began, int ended, long value) {}

    @Test
    void agreesWithASearchOnRandomHistories() {
        int linearizable = 0;
        for (int seed = 0; seed < 20_000; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            CounterHistory history = new CounterHistory();
            Map<Operation, CounterHistory.Call> open = new LinkedHashMap<>();
            List<Operation> all = new ArrayList<>();
            boolean accepted = true;
            for (int time = 0; time < 9; time++) {
                if (open.isEmpty() || random.nextBoolean()) {
                    boolean increments = random.nextInt(3) > 0;
                    open.put(new Operation(increments, time, NEVER, 0), history.begin(increments));
                    continue;
                }
                Operation call = List.copyOf(open.keySet()).get(random.nextInt(open.size()));
                if (random.nextInt(4) == 0) {
                    open.remove(call).refused();
                } else {
                    long value = random.nextInt(4);
                    accepted &= open.remove(call).returned(value) == null;
                    all.add(new Operation(call.increments, call.began, time, value));
                }
            }
            all.addAll(open.keySet());
            accepted &= history.end() == null;
            assertThat(accepted).as("seed %d: %s", seed, all).isEqualTo(hasOrder(all, 0));
            linearizable += accepted ? 1 : 0;
        }
        assertThat(linearizable).isBetween(1_000, 19_000);
    }

    private static boolean hasOrder(List<Operation> left, long value) {
        int firstEnd = left.stream().mapToInt(Operation::ended).min().orElse(NEVER);
        for (Operation next : left) {
            long after = next.increments ? value + 1 : value;
            if (next.began < firstEnd
                    && (next.ended == NEVER || next.value == after)
                    && hasOrder(left.stream().filter(other -> other != next).toList(), after)) {
                return true;
            }
        }
        return firstEnd == NEVER;
    }

    @Test
    void aLostIncrementMustNotReturn() {
        CounterHistory history = new CounterHistory();
        assertThat(history.begin(true).returned(1)).isNull();
        history.lose();
        assertThat(history.begin(false).returned(0)).isNull();
        assertThat(history.end()).isNull();

        history.begin(false).returned(1);

        assertThat(history.end()).contains(CounterHistory.EXTRA_WRITE);
    }
}
