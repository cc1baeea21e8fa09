package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static io.elastickv.embedded.internal.simulation.life.Scripts.AFTER;
import static io.elastickv.embedded.internal.simulation.life.Scripts.script;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogLimits;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Scripted lives that measure how long the meeting place keeps a deleted value, and how many requests it receives. */
interface LogUpkeepScripts {
    String STAYS = "a deleted value stays in the meeting place";

    @Test
    default void aDeletedValueLeavesWithinTwoRetentionsAndAnInterval() {
        for (boolean idle : List.of(false, true)) {
            script(life -> {
                life.backupInterval = Duration.ofSeconds(20);
                life.isIdle = idle;
                deleteAndAwait(life, Duration.ofSeconds(60), AsyncKeyValueStore::delete);
            });
        }
    }

    @Test
    default void rareWritesAndRestartsDoNotKeepADeletedValue() {
        script(life -> {
            life.settings = builder -> builder.backups(Duration.ofSeconds(20), 4);
            life.billsRequests = life.chance(2);
            life.logLimits = LogLimits.DEFAULT;
            life.isIdle = true;
            deleteAndAwait(life, Duration.ofSeconds(140), AsyncKeyValueStore::delete, () -> {
                if (life.chance(10)) {
                    life.serving(life.all());
                } else if (life.chance(20)) {
                    life.pick(List.of(Episode.ROLLOUT, Episode.SCALING, Episode.CRASH))
                            .run(life);
                    life.settle();
                }
            });
        });
    }

    @Test
    @Tag("extended")
    default void withTheDefaultsADeletedValueLeavesWithin105Minutes() {
        for (boolean idle : List.of(false, true)) {
            withDefaults(life -> {
                life.isIdle = idle;
                deleteAndAwait(life, Duration.ofMinutes(105), AsyncKeyValueStore::delete);
            });
        }
    }

    @Test
    @Tag("extended")
    default void withTheDefaultsAnIdleClientSessionKeepsAReturnedValueForAnotherHour() {
        withDefaults(life -> {
            life.isIdle = true;
            deleteAndAwait(life, Duration.ofMinutes(165), AsyncKeyValueStore::getAndDelete);
        });
    }

    @Test
    default void aBusyClientSessionDoesNotKeepAReturnedValue() {
        script(life -> {
            life.backupInterval = Duration.ofSeconds(20);
            deleteAndAwait(life, Duration.ofSeconds(60), (store, key) -> store.getAndPut(key, Bytes.utf8(AFTER)));
        });
    }

    @Test
    default void aWatchKeepsADeletedValueOnlyForTheAgeOfItsHistory() {
        script(life -> {
            life.backupInterval = Duration.ofSeconds(10);
            life.settings = builder -> builder.watchHistoryMaxAge(Duration.ofSeconds(60));
            life.isIdle = true;
            life.startSettled(1)
                    .get(0)
                    .tell(node ->
                            node.watch(Bytes.utf8("key")).withPreviousValues().listen(change -> {}));
            assertThat(deleteAndAwait(life, Duration.ofSeconds(60 + 30), AsyncKeyValueStore::delete))
                    .isGreaterThan(Duration.ofSeconds(60));
        });
    }

    @Test
    default void aBusyInstanceSendsAtMostTwoBilledRequestsPerSecond() {
        countRequests(2, 100);
    }

    @Test
    @Tag("extended")
    default void manyShardsWithLargeValuesAlsoNeedAtMostTwoBilledRequestsPerSecond() {
        countRequests(8, 50_000);
    }

    @Test
    default void waitingWritesDoNotStarveTheVerificationOfABilledLog() {
        script(life -> {
            life.billsRequests = true;
            life.waits = List.of(MeetingPlaceWait.WHEN_ALONE);
            life.logLimits = LogLimits.DEFAULT;
            Instance lone = life.startSettled(1).get(0);
            life.counters.requireService(lone);

            life.eventually(() ->
                    assertThat(lone.node.statistics().lastLogVerification()).isPresent());
        });
    }

    private static void countRequests(int shards, int valueBytes) {
        script(life -> {
            life.shards = shards;
            life.billsRequests = true;
            life.database.isDistant = true;
            life.logLimits = LogLimits.DEFAULT;
            life.backupInterval = Duration.ofMinutes(2);
            Instance lone = life.startSettled(1).get(0);
            life.log.awaitShipped(10 * SECOND);
            long requests = life.database.requests;
            long startNanos = life.now();

            while (life.now() - startNanos < 300 * SECOND) {
                lone.write("x".repeat(valueBytes));
                life.pass(SECOND / 4);
                assertThat(lone.node.statistics().shippingLag().orElseThrow()).isLessThan(Duration.ofSeconds(5));
            }

            assertThat(life.database.requests - requests).isLessThanOrEqualTo(2 * 300);
            assertThat(lone.node.statistics().lastLogVerification()).isPresent();
            life.log.awaitShipped(4 * SECOND);
        });
    }

    private static void withDefaults(Consumer<Life> scenario) {
        script(life -> {
            NodeConfig.Deployment defaults = NodeConfig.Deployment.DEFAULT;
            life.settings = builder -> builder.backups(defaults.backupInterval(), defaults.retainedBackups());
            life.logLimits = LogLimits.DEFAULT;
            life.leaseReads = false;
            life.shards = 1;
            scenario.accept(life);
        });
    }

    /** Deletes a value just after a base has stored it, and returns for how long the meeting place has kept it. */
    static Duration deleteAndAwait(
            Life life, Duration limit, BiFunction<AsyncKeyValueStore, Bytes, CompletableFuture<?>> deletion) {
        return deleteAndAwait(life, limit, deletion, () -> {});
    }

    private static Duration deleteAndAwait(
            Life life,
            Duration limit,
            BiFunction<AsyncKeyValueStore, Bytes, CompletableFuture<?>> deletion,
            Runnable meanwhile) {
        String secret = "a value that must leave";
        Instance lone = (life.instances.isEmpty() ? life.startSettled(1) : life.all()).get(0);
        life.log.awaitShipped(5 * SECOND);
        Set<String> seen = new TreeSet<>();
        // A burst fills tail records that the later, shorter tails do not overwrite.
        life.await("no base has the value", limit.toNanos(), () -> {
            lone.write(secret);
            seen.addAll(life.database.holdersOf(secret));
            return seen.stream().anyMatch(name -> name.contains("-base")) ? null : seen.toString();
        });
        assertThat(seen).anyMatch(name -> name.startsWith("log-tail-"));

        lone.tell(node -> lone.join(deletion.apply(node.asyncStore(), Bytes.utf8("key"))));
        long deletedNanos = life.now();
        while (!life.database.holdersOf(secret).isEmpty()) {
            life.check(
                    life.now() - deletedNanos < limit.toNanos(), () -> STAYS + ": " + life.database.holdersOf(secret));
            meanwhile.run();
            life.pass(limit.toNanos() / 100);
        }
        return Duration.ofNanos(life.now() - deletedNanos);
    }
}
