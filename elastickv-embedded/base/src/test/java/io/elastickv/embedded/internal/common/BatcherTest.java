package io.elastickv.embedded.internal.common;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.common.Batcher.Overtaking;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class BatcherTest {
    private final List<Runnable> timers = new ArrayList<>();
    private final List<String> sent = new ArrayList<>();

    /** Combines letters into words. Three letters fill a word. */
    private final class Words extends Batcher<String, String> {
        final List<Flight> flights = new ArrayList<>();
        int emptyBatches;

        Words(int maxInFlight, Overtaking overtaking) {
            super(maxInFlight, overtaking, 100, BatcherTest.this::after, null);
        }

        void submit(String letters) {
            letters.chars().forEach(letter -> addLetter(letter).run());
        }

        private synchronized Runnable addLetter(int letter) {
            return add(Character.toString(letter));
        }

        @Override
        protected synchronized boolean isFull() {
            return pending.size() >= 3;
        }

        @Override
        protected synchronized @Nullable String takeBatch() {
            String word = String.join("", pending);
            pending.clear();
            return word.isEmpty() ? null : word;
        }

        @Override
        protected void send(String word, Flight flight) {
            assertThat(Thread.holdsLock(this)).isFalse();
            sent.add(word);
            flights.add(flight);
        }

        @Override
        protected void onNothingToSend() {
            emptyBatches++;
        }
    }

    private Runnable after(long nanos, Runnable task) {
        timers.add(task);
        return () -> timers.remove(task);
    }

    @Test
    void withoutOvertakingEvenAFullAndGatheredBatchWaitsForTheEnd() {
        Words words = new Words(1, Overtaking.NEVER);
        words.submit("a");
        words.flights.get(0).gather(1);
        words.submit("bcd");
        assertThat(sent).containsExactly("a");
        assertThat(timers).isEmpty();

        assertThat(words.flights.get(0).end(5)).isFalse();
        assertThat(sent).containsExactly("a", "bcd");
    }

    @Test
    void gatheringCountsTheRequestsBeforeAndAfterTheEnd() {
        Words words = new Words(1, Overtaking.NEVER);
        words.submit("a");
        words.flights.get(0).gather(2);
        words.submit("b");
        assertThat(words.flights.get(0).end(5)).isTrue();
        words.advance();
        words.submit("c");

        assertThat(sent).containsExactly("a", "bc");
        assertThat(timers).isEmpty();
    }

    @Test
    void severalBatchesRunUpToTheLimitAndDoNotGather() {
        Words words = new Words(2, Overtaking.WHEN_BATCH_IS_SLOW);
        words.submit("abc");
        assertThat(sent).containsExactly("a", "b");

        words.flights.get(1).gather(1);
        words.flights.get(1).end(5);
        words.submit("defg");
        assertThat(sent).containsExactly("a", "b", "c");

        timers.get(0).run();
        words.submit("h");
        words.flights.get(0).end(5);
        assertThat(sent).containsExactly("a", "b", "c", "defg");
    }

    @Test
    void aDueBatchOvertakesAndOnlyAWaitingRequestSetsATimer() {
        Words words = new Words(1, Overtaking.WHEN_NEXT_IS_DUE);
        words.submit("a");
        assertThat(timers).isEmpty();

        words.submit("bcdef");
        assertThat(timers).hasSize(1);
        timers.get(0).run();
        assertThat(sent).containsExactly("a", "bcd", "ef");
    }

    @Test
    void thePlaceBecomesFreeWhenThereIsNothingToSend() {
        Words words = new Words(1, Overtaking.NEVER);
        words.advance();
        words.submit("a");
        words.flights.get(0).end(5);
        words.submit("b");

        assertThat(words.emptyBatches).isEqualTo(2);
        assertThat(sent).containsExactly("a", "b");
    }

    @Test
    void withoutAStarterABatchDoesNotGrowWhileItsSenderIsDelayed() {
        Words words = new Words(1, Overtaking.WHEN_NEXT_IS_DUE);
        Runnable delayed = words.addLetter('a');
        words.submit("bcde");
        delayed.run();

        assertThat(sent).containsExactly("bcd", "a");
    }
}
