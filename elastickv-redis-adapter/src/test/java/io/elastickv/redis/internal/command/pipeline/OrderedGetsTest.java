package io.elastickv.redis.internal.command.pipeline;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.api.MultiGetResult;
import io.elastickv.api.VersionedValue;
import io.elastickv.redis.internal.acl.User;
import io.elastickv.redis.internal.command.Call;
import io.elastickv.redis.internal.command.ClientState;
import io.elastickv.redis.internal.command.CommandRunner;
import io.elastickv.redis.internal.resp.Reply;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Checks which keys of a pipeline are read again. The test plays the store, and answers each read by hand. */
final class OrderedGetsTest {
    private static final long ABSENT = 0;

    private record Read(List<String> keys, CompletableFuture<MultiGetResult> result) {
        /** Answers the read with one version for each key. */
        void answer(long... versions) {
            Map<Bytes, VersionedValue> values = new HashMap<>();
            for (int i = 0; i < versions.length; i++) {
                if (versions[i] != ABSENT) {
                    values.put(
                            Bytes.utf8(keys.get(i)),
                            new VersionedValue(Bytes.utf8("value"), versions[i], Optional.empty()));
                }
            }
            result.complete(new MultiGetResult(values, false));
        }
    }

    private final BlockingQueue<Read> reads = new LinkedBlockingQueue<>();
    private final ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor();
    private volatile boolean versionsAscend = true;
    private final OrderedGets gets = new OrderedGets(store(), () -> versionsAscend, executor);

    @AfterEach
    void stopExecutor() {
        executor.shutdownNow();
    }

    @Test
    void oneReadIsEnoughIfAllValuesAreOlderThanVersionsThatWereSeenBefore() throws Exception {
        learn("{a}other", 70);
        learn("{b}other", 9);

        CompletableFuture<?> answered = get("{a}1", "{b}1", "{a}2");
        expectRead("{a}1", "{b}1", "{a}2").answer(65, 9, 70);

        answered.get(60, TimeUnit.SECONDS);
        assertThat(reads).isEmpty();
    }

    @Test
    void theKeysAfterANewOrMissingValueAreReadAgain() throws Exception {
        learn("{a}other", 70);

        CompletableFuture<?> answered = get("{a}1", "{b}1", "{a}2", "{a}3", "{a}4", "{a}5");
        // The version of slot {a} says nothing about slot {b}.
        expectRead("{a}1", "{b}1", "{a}2", "{a}3", "{a}4", "{a}5").answer(60, 5, 60, 60, 60, 60);
        expectRead("{a}2", "{a}3", "{a}4", "{a}5").answer(71, 60, 60, 60);
        expectRead("{a}3", "{a}4", "{a}5").answer(ABSENT, ABSENT, 60);
        expectRead("{a}4", "{a}5").answer(ABSENT, 60);

        answered.get(60, TimeUnit.SECONDS);
    }

    @Test
    void aVersionThatIsSeenAfterAReadHasBegunSaysNothingAboutThatRead() throws Exception {
        CompletableFuture<?> answered = get("{a}1", "{b}1");
        Read slow = expectRead("{a}1", "{b}1");
        learn("{a}other", 70);

        slow.answer(65, 3);
        expectRead("{b}1").answer(3);
        answered.get(60, TimeUnit.SECONDS);
    }

    @Test
    void theVersionsOfAnApplicationsOwnStoreAreNotComparedAcrossKeys() throws Exception {
        versionsAscend = false;
        learn("{a}other", 70);

        CompletableFuture<?> answered = get("{a}1", "{a}2");
        expectRead("{a}1", "{a}2").answer(65, 65);
        expectRead("{a}2").answer(65);
        answered.get(60, TimeUnit.SECONDS);
    }

    /** Lets the class under test see a version, and waits until the thread that saw the version has recorded it. */
    private void learn(String key, long version) throws Exception {
        CompletableFuture<?> answered = get(key);
        expectRead(key).answer(version);
        answered.get(60, TimeUnit.SECONDS);
        executor.submit(() -> {}).get(60, TimeUnit.SECONDS);
    }

    private CompletableFuture<?> get(String... keys) {
        List<Get> calls = new ArrayList<>();
        for (String key : keys) {
            calls.add(new Get(key));
        }
        gets.run(calls);
        return CompletableFuture.allOf(calls.stream().map(call -> call.reply).toArray(CompletableFuture[]::new));
    }

    private Read expectRead(String... keys) throws InterruptedException {
        Read read = reads.poll(60, TimeUnit.SECONDS);
        assertThat(read).isNotNull();
        assertThat(read.keys()).containsExactly(keys);
        return read;
    }

    private AsyncKeyValueStore store() {
        return (AsyncKeyValueStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {AsyncKeyValueStore.class}, (proxy, method, arguments) -> {
                    List<String> keys = ((Collection<?>) arguments[0])
                            .stream()
                                    .map(key -> new String(((Bytes) key).toByteArray(), UTF_8))
                                    .toList();
                    Read read = new Read(keys, new CompletableFuture<>());
                    reads.add(read);
                    return read.result();
                });
    }

    private static final class Get extends Call {
        final CompletableFuture<Reply> reply = new CompletableFuture<>();

        Get(String key) {
            super(new byte[][] {"GET".getBytes(UTF_8), key.getBytes(UTF_8)});
        }

        @Override
        public int database() {
            return 0;
        }

        @Override
        public ClientState client() {
            throw new UnsupportedOperationException();
        }

        @Override
        public @Nullable User user() {
            return null;
        }

        @Override
        public boolean resp3() {
            return false;
        }

        @Override
        public CommandRunner runner() {
            throw new UnsupportedOperationException();
        }

        @Override
        public void reply(Reply value) {
            reply.complete(value);
        }
    }
}
