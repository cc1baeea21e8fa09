package io.elastickv.embedded.it.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.Expiry;
import io.elastickv.api.ValueChange;
import io.elastickv.api.Watch;
import io.elastickv.api.WatchCursor;
import io.elastickv.embedded.ServicesFixture;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

final class WatchPreviousValuesIT extends ServicesFixture {

    /** Returns the first events of a new subscription. */
    private static <K, V> List<Change<K, V>> firstEvents(Watch<K, V> watch, int count) {
        List<Change<K, V>> events = new CopyOnWriteArrayList<>();
        try (Watch.Registration ignored = watch.listen(events::add)) {
            await().atMost(PATIENCE).until(() -> events.size() >= count);
        }
        return List.copyOf(events).subList(0, count);
    }

    private static String describe(Change<?, ? extends ValueChange<?>> change) {
        ValueChange<?> values = change.value();
        return change.kind() + (values == null ? "" : " " + values.previous() + ">" + values.current());
    }

    @Test
    void putsDeletesAndExpiriesReportThePreviousValueOnlyToWatchesThatAskForIt() {
        DistributedMap<String, Long> map = numbers(client, "kinds");
        map.put("k", 0L);
        Watch<String, ValueChange<Long>> watch = map.watch().withPreviousValues();
        WatchCursor start = watch.now();
        WatchCursor plainStart = map.watch().now();
        map.put("k", 1L);
        map.remove("k");
        map.withExpiry(Expiry.after(Duration.ofMillis(20))).put("k", 2L);

        assertThat(firstEvents(watch.from(start), 4))
                .map(WatchPreviousValuesIT::describe)
                .containsExactly("PUT 0>1", "DELETE 1>null", "PUT null>2", "EXPIRE 2>null");
        assertThat(firstEvents(map.watch().from(plainStart), 4))
                .map(Change::value)
                .containsExactly(1L, null, 2L, null);
    }

    @Test
    void previousValuesSurviveASplitAndAMerge() {
        Bytes key = b("p/{x}");
        Watch<Bytes, ValueChange<Bytes>> watch = node.watchPrefix(b("p/")).withPreviousValues();
        WatchCursor start = watch.now();
        node.store().put(key, b(""));
        node.store().put(key, b("1"));
        splitAndMergeAt(key);
        node.store().put(key, b("2"));

        assertThat(firstEvents(watch.from(start), 3))
                .map(Change::value)
                .containsExactly(
                        new ValueChange<>(null, b("")),
                        new ValueChange<>(b(""), b("1")),
                        new ValueChange<>(b("1"), b("2")));
    }

    @Test
    void theCurrentStateHasNoPreviousValues() {
        DistributedMap<String, Long> map = numbers(node, "state");
        map.put("k", 0L);
        map.put("k", 1L);

        assertThat(firstEvents(map.watch("k").withState().withPreviousValues(), 3))
                .map(WatchPreviousValuesIT::describe)
                .containsExactly("RESET", "PUT null>1", "SYNCED");
    }

    @Test
    void anErrorHandlerThatWasSetEarlierReceivesEventsOfItsOwnType() {
        DistributedMap<String, Long> map = numbers(node, "errors");
        List<Long> failed = new CopyOnWriteArrayList<>();
        try (Watch.Registration ignored = map.watch("k")
                .continueOnError((change, failure) -> failed.add(change.value()))
                .withPreviousValues()
                .listen(change -> {
                    throw new IllegalStateException("expected");
                })) {
            map.put("k", 5L);
            await().atMost(PATIENCE).until(() -> failed.equals(List.of(5L)));
        }
    }

    @Test
    void cursorsOfTheOtherKindOfWatchAreRejected() {
        Watch<String, Long> plain = numbers(node, "cursors").watch("k");
        Watch<String, ValueChange<Long>> withPrevious = plain.withPreviousValues();

        assertThatIllegalArgumentException()
                .isThrownBy(() -> plain.from(withPrevious.now()))
                .withMessageContaining("call withPreviousValues() before");
        assertThatIllegalArgumentException().isThrownBy(() -> withPrevious.from(plain.now()));
        assertThatIllegalStateException().isThrownBy(plain.from(plain.now())::withPreviousValues);
        assertThatIllegalStateException().isThrownBy(withPrevious::withPreviousValues);
    }
}
