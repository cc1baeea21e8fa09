package io.elastickv.jgroupsraft;

import static io.elastickv.jgroupsraft.NamedNodes.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.UnavailableException;
import io.elastickv.jgroupsraft.internal.node.JGroupsRaftNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class NodeLifecycleIT {

    private static final Bytes KEY = Bytes.utf8("key");
    private static final Bytes VALUE = Bytes.utf8("value");
    private static final Duration BRIEF = Duration.ofMillis(200);

    @TempDir
    Path directory;

    private static void awaitProblem(ElastickvNode node, String... parts) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThatThrownBy(() -> node.awaitReady(BRIEF))
                        .isInstanceOf(UnavailableException.class)
                        .hasMessageContainingAll(parts));
    }

    @Test
    void foundersReportWhoIsMissingOrDisagreesAndFormOnceThatIsCorrected() {
        try (NamedNodes nodes = new NamedNodes(directory, 3)) {
            ElastickvNode a = nodes.start("a", "a", "b", "c");
            nodes.start("b", "b", "c");
            awaitProblem(a, "[c] are not in the JGroups view", "disagree about the founding members", "b has [b, c]");
            assertThatThrownBy(() -> a.store().withTimeout(BRIEF).put(KEY, VALUE))
                    .isInstanceOf(UnavailableException.class)
                    .hasMessageContaining("[c] are not in the JGroups view");
            assertThat(a.cluster().clusterId()).isEmpty();
            assertThat(a.cluster().shards()).isEmpty();
            assertThat(a.cluster().readiness("a", BRIEF).isReady()).isFalse();

            nodes.stop("b");
            nodes.start("b", "c", "b", "a");
            nodes.start("c", "a", "b", "c");
            a.store().put(KEY, VALUE);
        }
    }

    @Test
    void aMinorityRefusesAndNamesTheMissingMembers() {
        try (NamedNodes nodes = new NamedNodes(directory, 3)) {
            nodes.found("a", "b", "c");
            ElastickvNode a = nodes.get("a");
            a.store().put(KEY, VALUE);
            nodes.stop("b");
            nodes.stop("c");

            String reason = "a majority needs 2 of the members [a, b, c], but [b, c] are not in the JGroups view";
            awaitProblem(a, reason);
            KeyValueStore store = a.store().withTimeout(BRIEF);
            await().untilAsserted(() -> assertThatThrownBy(() -> store.get(KEY))
                    .isInstanceOf(UnavailableException.class)
                    .hasMessageContaining(reason));
            assertThatThrownBy(() -> store.delete(KEY)).isInstanceOf(UnavailableException.class);
            assertThat(a.cluster().readiness("a", BRIEF).missing()).containsExactly(reason);

            nodes.start(nodes.builder("b", "a", "b", "c").dataDirectory(directory.resolve("empty")));
            awaitProblem(a, "node b has an empty or new data directory");
            nodes.start("c", "a", "b", "c");
            assertThat(nodes.get("b").store().get(KEY)).isPresent();
        }
    }

    @Test
    void theOnlyFounderRejoinsItsGrownClusterAfterLosingItsDirectory() {
        try (NamedNodes nodes = new NamedNodes(directory, 3)) {
            nodes.found("a");
            nodes.get("a").store().put(KEY, VALUE);
            for (String name : List.of("b", "c")) {
                nodes.start(name, "a");
                nodes.get("a").admin().addReplica(0, name, PATIENCE);
            }
            nodes.stop("a");

            // Stop the clock of "a", so that "a" waits indefinitely for the existing cluster. Normally, a founding
            // member waits only one second. If the test machine stalled for that second, "a" would found a new cluster.
            ElastickvNode a = nodes.start(nodes.builder("a", "a")
                    .replication(JGroupsRaft.members("a").foundingClock(() -> 0))
                    .dataDirectory(directory.resolve("empty")));
            assertThat(a.store().get(KEY)).isPresent();
            assertThat(a.cluster().clusterId())
                    .isEqualTo(nodes.get("b").cluster().clusterId());
            nodes.awaitContact("a", "b");
            await().atMost(PATIENCE)
                    .until(() -> a.cluster().readiness("b", PATIENCE).mayStop());
        }
    }

    @Test
    void aRollingRestartThatFollowsReadinessLosesNoDataEvenWithEmptyDirectories() {
        try (NamedNodes nodes = new NamedNodes(directory, 3)) {
            nodes.found("a", "b", "c");
            for (String name : List.of("a", "b", "c")) {
                ElastickvNode old = nodes.get(name);
                old.store().increment(KEY, 1);
                await().atMost(PATIENCE)
                        .until(() -> old.cluster().readiness(name, PATIENCE).mayStop());
                nodes.stop(name);
                ElastickvNode empty = nodes.start(
                        nodes.builder(name, "a", "b", "c").dataDirectory(directory.resolve("empty-" + name)));
                await().atMost(PATIENCE)
                        .until(() -> empty.cluster().readiness(name, PATIENCE).isReady());
                assertThat(((JGroupsRaftNode) empty).raft().status().voter()).isTrue();
            }
            assertThat(nodes.get("a").store().increment(KEY, 1)).isEqualTo(4);
        }
    }

    @Test
    void aNodeWithTheDirectoryOfAnotherClusterIsKeptOut() {
        try (NamedNodes nodes = new NamedNodes(directory, 2)) {
            nodes.found("a", "b");
            nodes.get("a").store().put(KEY, VALUE);
            nodes.close();
            for (String name : List.of("a", "b")) {
                nodes.start(nodes.builder(name, "a", "b").dataDirectory(directory.resolve("second-" + name)));
            }
            assertThat(nodes.get("b").store().get(KEY)).isEmpty();
            nodes.stop("a");

            ElastickvNode old = nodes.start("a", "a", "b");
            awaitProblem(old, "another cluster");
            assertThat(old.cluster().clusterId())
                    .hasSize(32)
                    .isNotEqualTo(nodes.get("b").cluster().clusterId());

            nodes.stop("b");
            assertThat(nodes.start("b", "a", "b").store().get(KEY)).isPresent();
        }
    }

    @Test
    void aClosingLeaderHandsOverWithoutAnElectionTimeout() {
        try (NamedNodes nodes = new NamedNodes(directory, 3)) {
            List<String> names = List.of("a", "b", "c");
            names.forEach(name -> nodes.start(name, "a", "b", "c"));
            nodes.get("a").store().put(KEY, VALUE);
            nodes.get("a").admin().transferLeadership(0, "a", PATIENCE);
            await().atMost(PATIENCE)
                    .until(() ->
                            nodes.get("a").cluster().readiness("a", PATIENCE).mayStop());
            nodes.awaitContact("a", "b", "c");
            JGroupsRaftNode leader = (JGroupsRaftNode) nodes.get("a");
            long term = leader.raft().status().term();

            nodes.stop("a");
            // Check that "a" handed over its leadership before it stopped. A hand-over starts the next election while
            // "a" is still running, so "a" sees the new term. Without a hand-over, "a" would have stopped in the old
            // term.
            assertThat(leader.raft().status().term()).isGreaterThan(term);
            assertThat(nodes.get("b").store().get(KEY)).isPresent();
        }
    }

    @Test
    void closingAllNodesAtOnceCompletesEveryPendingCall() {
        try (NamedNodes nodes = new NamedNodes(directory, 3)) {
            nodes.found("a", "b", "c");
            List<CompletableFuture<?>> calls = new ArrayList<>();
            List<String> names = List.of("a", "b", "c");
            for (int i = 0; i < 6000; i++) {
                AsyncKeyValueStore store = nodes.get(names.get(i % 3)).store().async();
                calls.add(i % 2 == 0 ? store.increment(KEY, 1) : store.get(KEY));
            }
            names.stream()
                    .map(name -> CompletableFuture.runAsync(() -> nodes.stop(name), task -> new Thread(task).start()))
                    .toList()
                    .forEach(CompletableFuture::join);
            await().until(() -> calls.stream().allMatch(CompletableFuture::isDone));

            long acknowledged = IntStream.range(0, calls.size())
                    .filter(i -> i % 2 == 0 && !calls.get(i).isCompletedExceptionally())
                    .count();
            nodes.found("a", "b", "c");
            assertThat(nodes.get("a").store().increment(KEY, 0)).isBetween(acknowledged, 3000L);
        }
    }

    @Test
    void aListenerOnADirectExecutorDoesNotBlockTheNetwork() {
        try (NamedNodes nodes = new NamedNodes(directory, 2)) {
            ElastickvNode a = nodes.start(nodes.builder("a", "a", "b").callbackExecutor(Runnable::run));
            CompletableFuture<Long> written = new CompletableFuture<>();
            a.cluster().subscribe(event -> {
                if (event instanceof ClusterEvent.NodeReachable) {
                    written.complete(a.store().put(KEY, VALUE));
                }
            });
            nodes.start("b", "a", "b");
            assertThat(written).succeedsWithin(PATIENCE.dividedBy(2));
        }
    }

    @Test
    void aFailedNodeSaysWhyAndTheOthersContinue() {
        try (NamedNodes nodes = new NamedNodes(directory, 3)) {
            nodes.found("a", "b", "c");
            ElastickvNode a = nodes.get("a");
            a.admin().transferLeadership(0, "a", PATIENCE);
            List<ClusterEvent> events = new CopyOnWriteArrayList<>();
            a.cluster().subscribe(events::add);

            ((JGroupsRaftNode) a).raft().fail(new IOException("the disk is on fire"));
            awaitProblem(a, "has stopped serving", "the disk is on fire");
            await().until(() -> events.stream().anyMatch(ClusterEvent.NodeFailed.class::isInstance));
            assertThatThrownBy(() -> a.store().get(KEY)).hasMessageContaining("the disk is on fire");
            assertThat(a.cluster().readiness("a", BRIEF).isReady()).isFalse();
            nodes.get("b").store().put(KEY, VALUE);
            await().until(() -> nodes.get("b").cluster().nodes().get(0).state() == NodeInfo.State.DOWN);
        }
    }

    @Test
    void failedStartsAndClosingReleaseTheThreadsThePortAndTheDirectory() throws IOException {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        try (NamedNodes nodes = new NamedNodes(directory, 1)) {
            try (ServerSocket taken = new ServerSocket(nodes.portOf("a"), 1, InetAddress.getLoopbackAddress())) {
                assertThatThrownBy(() -> nodes.start("a", "a"))
                        .isInstanceOf(IllegalStateException.class)
                        .hasMessageContaining(String.valueOf(taken.getLocalPort()));
            }
            ElastickvNode node = nodes.start("a", "a");
            assertThatThrownBy(() -> nodes.start("a", "a")).isInstanceOf(IllegalStateException.class);
            node.store().put(KEY, VALUE);

            Thread.currentThread().interrupt();
            node.close();
            assertThat(Thread.interrupted()).isTrue();
            assertThatThrownBy(() -> node.store().get(KEY)).hasMessageContaining("closed");
            assertThat(nodes.start("a", "a").store().get(KEY)).isPresent();
        }
        await().pollInSameThread()
                .untilAsserted(() -> assertThat(Thread.getAllStackTraces().keySet())
                        .filteredOn(thread -> !before.contains(thread))
                        .extracting(Thread::getName)
                        .noneMatch(name -> name.startsWith("elastickv-a") || name.endsWith(",a")));
    }
}
