package io.elastickv.embedded;

import io.elastickv.api.Automation;
import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.ClusterView;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.ShardInfo;
import io.elastickv.embedded.internal.placement.catalog.CrashingCatalogStore;
import io.elastickv.embedded.internal.placement.plan.Operation;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/** Processes of which the one that leads the catalog can be made to die over a step, under load. Not thread-safe. */
final class OperationCrashRig implements AutoCloseable {

    static final Duration PATIENCE = Duration.ofSeconds(60);
    /** Some 3 MB: a merge of half of them takes more than one piece. */
    private static final int ENTRIES = 30_000;

    private static final Duration POLL = Duration.ofMillis(20);
    private static final Map<String, String> SETTINGS =
            Map.of("crashes", "true", "checkpointBytes", "200000", "electionMillis", "800");

    private final Path directory;
    private final ProcessCluster cluster;
    private final CounterLoad increments;
    private final PutLoad puts;
    private final ProcessHistories histories;
    private final SplittableRandom random;
    private @Nullable ProcessMember joined;
    private boolean lost;
    private int tokens;

    /** Processes of which none is away for so long that it is taken for lost. */
    OperationCrashRig(Path directory, int size, long seed) {
        this(directory, size, seed, Map.of());
    }

    /** Processes that are taken for lost when they were away for {@code grace}. */
    OperationCrashRig(Path directory, int size, long seed, Duration grace) {
        this(directory, size, seed, Map.of("replaceAfterMillis", "" + grace.toMillis()));
    }

    private OperationCrashRig(Path directory, int size, long seed, Map<String, String> more) {
        Map<String, String> settings = new HashMap<>(SETTINGS);
        settings.putAll(more);
        this.directory = directory;
        this.random = new SplittableRandom(seed);
        this.cluster = new ProcessCluster(directory, "192m", settings, size);
        PutLoad.fill(cluster.client().store(), ENTRIES);
        this.increments = new CounterLoad(() -> List.of(cluster.client()), seed, 2, 4, Duration.ofSeconds(4));
        this.puts = new PutLoad(cluster.client().store(), 2);
        this.histories = new ProcessHistories(cluster, seed, 1, 4);
        automation(Automation.OFF);
        await(
                "what the cluster has begun by itself ends",
                () -> client().operations().stream().noneMatch(operation -> operation.isRunning()));
    }

    ClusterView client() {
        return cluster.client().cluster();
    }

    ClusterAdmin admin() {
        return cluster.client().admin();
    }

    /** What the cluster would do next, and what not and why; for messages. */
    String plan() {
        try {
            return client().plan(PATIENCE).toString();
        } catch (ElastickvException e) {
            return "no plan: " + e.getMessage();
        }
    }

    void automation(Automation automation) {
        admin().setAutomation(automation, PATIENCE);
    }

    static void await(String what, BooleanSupplier condition) {
        Awaitility.await(what).atMost(PATIENCE).pollInterval(POLL).until(condition::getAsBoolean);
    }

    <T> T anyOf(List<T> list) {
        if (list.isEmpty()) {
            throw new IllegalStateException("there is none to choose from");
        }
        return list.get(random.nextInt(list.size()));
    }

    // ---- what there is

    /** A shard that has a leader. */
    ShardInfo shard() {
        await(
                "leaders",
                () -> client().shards().stream()
                        .allMatch(shard -> shard.leader().isPresent()));
        return anyOf(client().shards());
    }

    /** A follower of a shard. */
    String followerOf(ShardInfo shard) {
        return anyOf(shard.replicas().stream()
                .filter(node -> !node.equals(shard.leader().orElseThrow()))
                .toList());
    }

    /** A running member without a replica of a shard. */
    String freeOf(ShardInfo shard) {
        return anyOf(running(name -> !shard.replicas().contains(name)));
    }

    List<String> membersBut(String node) {
        return running(name -> !name.equals(node));
    }

    private List<String> running(Predicate<String> which) {
        List<String> names = new ArrayList<>();
        for (int i = 0; i < cluster.size(); i++) {
            if (isUp(i) && which.test(ProcessCluster.nameOf(i))) {
                names.add(ProcessCluster.nameOf(i));
            }
        }
        ProcessMember member = joined;
        if (member != null && member.isAlive() && which.test(joinedName())) {
            names.add(joinedName());
        }
        return names;
    }

    private ProcessMember member(String name) {
        ProcessMember member = joined;
        return member != null && name.equals(joinedName()) ? member : cluster.member(ProcessCluster.numberOf(name));
    }

    private boolean isUp(int i) {
        return cluster.isRunning(i) && !cluster.isPaused(i) && cluster.member(i).isAlive();
    }

    /** One that leads the catalog now. */
    String catalogLeader() {
        List<String> found = new ArrayList<>();
        await("a leader of the catalog", () -> {
            found.clear();
            found.addAll(running(name -> "true".equals(ask(name, "leads"))));
            return found.size() == 1;
        });
        return found.get(0);
    }

    private @Nullable String ask(String name, String command) {
        try {
            return member(name).ask(command).join();
        } catch (CompletionException e) {
            return null; // it has just ended
        }
    }

    private long revision() {
        List<Long> found = new ArrayList<>();
        await("the catalog's revision", () -> {
            String answer = ask(anyOf(running(name -> true)), "revision");
            if (answer == null || answer.startsWith("failed")) {
                return false;
            }
            found.add(Long.parseLong(answer));
            return true;
        });
        return found.get(0);
    }

    // ---- what is done to it

    void kill(String name) {
        cluster.kill(ProcessCluster.numberOf(name));
    }

    /** Starts a member again; it serves when this returns. */
    void start(String name) {
        cluster.start(ProcessCluster.numberOf(name));
        cluster.awaitServing();
        histories.join(ProcessCluster.numberOf(name));
    }

    void pause(String name) {
        cluster.pause(ProcessCluster.numberOf(name));
    }

    void resume(String name) {
        cluster.resume(ProcessCluster.numberOf(name));
    }

    /** Kills the node that has joined; it does not come back. */
    void lose() {
        ProcessMember member = Objects.requireNonNull(joined);
        lost = true;
        member.kill();
        member.awaitEnd();
    }

    /** Starts a node that joins; see {@link #hasJoined}. Once at a time. */
    void join() {
        lost = false;
        joined = cluster.launchToJoin(cluster.size());
    }

    String joinedName() {
        return ProcessCluster.nameOf(cluster.size());
    }

    boolean hasJoined() {
        return client().nodes().stream()
                .anyMatch(node -> node.name().equals(joinedName())
                        && node.member()
                        && node.lifecycle() == NodeInfo.Lifecycle.ACTIVE);
    }

    boolean isMember(String name) {
        return client().nodes().stream().anyMatch(node -> node.name().equals(name) && node.member());
    }

    /** Has the node that has joined leave again, in good order. */
    void leave() {
        automation(Automation.REPAIRS);
        admin().drainNode(joinedName(), PATIENCE);
        await("the node has left", () -> !isMember(joinedName()));
        forgetLeft();
    }

    /** Sees that the process that has joined and left has nothing of the cluster any more, and ends it. */
    void forgetLeft() {
        awaitNone("leftovers", "left over on a node that has left", List.of(joinedName()));
        await("it has no replica", () -> "[]".equals(ask(joinedName(), "groups")));
        forgetLost();
    }

    /** Ends the process that has joined, if need be, and deletes what it has. */
    void forgetLost() {
        ProcessMember member = joined;
        if (member != null) {
            member.kill();
            member.awaitEnd();
            joined = null;
            delete(cluster.directoryOf(cluster.size()));
        }
    }

    private static void delete(Path directory) {
        try (var files = Files.walk(directory)) {
            List<Path> all = new ArrayList<>(files.toList());
            for (int i = all.size() - 1; i >= 0; i--) {
                Files.delete(all.get(i));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Has the node that leads the catalog begin an operation; if that dies over it and nothing has begun, its
     * successor.
     */
    void begin(Operation operation) {
        String text = CrashingCatalogStore.text(operation);
        long before = revision();
        do {
            String answer = ask(catalogLeader(), "begin " + text);
            if (answer != null && !answer.startsWith("failed")) {
                return;
            }
        } while (revision() == before);
    }

    /**
     * Begins something, kills the node that leads the catalog over a step of it and starts that again, and waits for
     * the end.
     *
     * @param before whether before the step is written down, not after
     * @param step which one, from 1
     * @param restarts whether the node may be started again
     * @param ended whether it has ended; asked when {@code begin} has returned
     * @return what the step was; empty if there was no such step
     */
    String crash(boolean before, int step, Runnable begin, BooleanSupplier restarts, BooleanSupplier ended) {
        Path token = directory.resolve("crash-" + ++tokens);
        histories.begin();
        long revision;
        do {
            // What the driver writes down by itself, such as who is up, must not be taken for a step.
            revision = revision();
            for (String name : running(any -> true)) {
                String armed = ask(name, "arm " + (before ? "before " : "after ") + (revision + step) + " " + token);
                if (!"armed".equals(armed)) {
                    throw new IllegalStateException(name + " is not armed: " + armed);
                }
            }
        } while (revision() != revision);
        CompletableFuture<Void> beginning = CompletableFuture.runAsync(() -> ask(begin));
        await("it ends, or its driver dies", () -> Files.exists(token) || (beginning.isDone() && ended.getAsBoolean()));
        boolean crashed = Files.exists(token);
        if (crashed) {
            await("its driver may come back", restarts);
            List<Integer> restarted = new ArrayList<>();
            await("its driver has died", () -> restarted.addAll(cluster.restartEnded()) || restartedJoined());
            cluster.awaitServing();
            restarted.forEach(histories::join);
            await("it ends", () -> beginning.isDone() && ended.getAsBoolean());
        }
        beginning.join();
        running(any -> true).forEach(name -> ask(name, "disarm"));
        try {
            return crashed ? Files.readString(token) : "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private boolean restartedJoined() {
        ProcessMember member = joined;
        if (member == null || lost || member.isAlive()) {
            return false;
        }
        member.awaitEnd();
        join();
        return true;
    }

    /** Asks again while it is refused, such as because a node that it concerns is just away. */
    private static void ask(Runnable begin) {
        await("it is not refused", () -> {
            try {
                begin.run();
            } catch (InvalidRequestException e) {
                return false;
            } catch (ElastickvException e) {
                // What has begun goes on; whatever that is, it is looked at in the end.
            }
            return true;
        });
    }

    /** Waits until every node has exactly what the catalog says, with all replicas that should be there. */
    void awaitWhole(String what) {
        // A repair may well put a replica where one was removed, over what that has left.
        awaitNone("leftovers", what, running(any -> true));
        automation(Automation.REPAIRS);
        awaitNone("problems", what, running(any -> true));
        await("the running ones are the members", () -> members().equals(Set.copyOf(running(any -> true))));
        automation(Automation.OFF);
    }

    private Set<String> members() {
        return client().nodes().stream()
                .filter(NodeInfo::member)
                .map(NodeInfo::name)
                .collect(Collectors.toSet());
    }

    /** Waits until each of the nodes answers that there are none. */
    private void awaitNone(String question, String what, List<String> names) {
        List<String> found = new ArrayList<>();
        try {
            await(what, () -> {
                found.clear();
                for (String name : names) {
                    String answer = ask(name, question);
                    if (!"none".equals(answer)) {
                        found.add(name + ": " + answer);
                    }
                }
                return found.isEmpty();
            });
        } catch (RuntimeException e) {
            throw new AssertionError(what + ": " + question + ": " + String.join("\n", found), e);
        }
    }

    /** Checks what clients saw since the last crash, and that all goes on. */
    void checkData(String what) {
        increments.awaitProgress(10);
        histories.endAndCheck(what);
        puts.verifyNew();
        puts.deleteMostOfVerified();
    }

    /** Ends the load, and checks that nothing was lost. */
    void stopAndVerify() {
        increments.stopAndVerify("crashes over steps");
        puts.stopAndVerify();
        BitSet all = new BitSet();
        all.set(0, ENTRIES);
        PutLoad.checkEntries(cluster.client().store(), all);
        System.out.println(histories + "; all " + puts.acknowledged() + " acknowledged puts were there");
    }

    @Override
    public void close() {
        ProcessMember member = joined;
        if (member != null) {
            member.kill();
        }
        cluster.killAll();
        increments.close();
        puts.close();
        cluster.close();
    }
}
