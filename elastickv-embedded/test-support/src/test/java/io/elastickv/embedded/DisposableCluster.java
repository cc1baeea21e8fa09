package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLog;
import io.elastickv.embedded.internal.meeting.DirectoryMeetingPlace;
import io.elastickv.embedded.internal.transport.LinkFilter;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Runs disposable nodes in this JVM, with a meeting place and a network that a test can cut for each node. */
public final class DisposableCluster implements AutoCloseable {

    public static final Duration PATIENCE = Duration.ofSeconds(90);

    private final Path root;
    private final MeetingPlace place;
    private final Consumer<Elastickv> settings;
    private final Map<PeerAddress, String> names = new ConcurrentHashMap<>();
    private final Set<String> isolated = ConcurrentHashMap.newKeySet();
    private final Set<String> blind = ConcurrentHashMap.newKeySet();
    private final List<ElastickvNode> running = new CopyOnWriteArrayList<>();
    private final Map<String, List<ClusterEvent>> events = new ConcurrentHashMap<>();
    private final AtomicInteger started = new AtomicInteger();
    private volatile Interceptor interceptor = (method, name) -> {};

    private final LinkFilter network = new LinkFilter() {
        @Override
        public boolean allows(PeerAddress from, PeerAddress to) {
            return !isolated.contains(names.getOrDefault(from, "")) && !isolated.contains(names.getOrDefault(to, ""));
        }

        @Override
        public void nodeStarted(String nodeName, PeerAddress address) {
            names.put(address, nodeName);
        }
    };

    /** Creates an empty cluster whose files are below {@code root}. */
    public DisposableCluster(Path root, Consumer<Elastickv> settings) {
        this(root, MeetingPlace.directory(root.resolve("meeting")), settings);
    }

    /** Creates an empty cluster with another meeting place, for which {@link #base} does not work. */
    public DisposableCluster(Path root, MeetingPlace place, Consumer<Elastickv> settings) {
        this.root = root;
        this.place = place;
        this.settings = settings;
    }

    public MeetingPlace place() {
        return place;
    }

    /** Returns the text of the cluster's record. */
    public String record() throws IOException {
        return place.read("cluster").orElseThrow().text();
    }

    public Path directoryOf(String name) {
        return root.resolve(name);
    }

    public List<ElastickvNode> running() {
        return List.copyOf(running);
    }

    /** Returns the events of a type that a node has fired. */
    public <E extends ClusterEvent> List<E> events(ElastickvNode node, Class<E> type) {
        return events.get(node.name()).stream()
                .filter(type::isInstance)
                .map(type::cast)
                .toList();
    }

    /** Starts a node without waiting for it. */
    public ElastickvNode start() {
        return start(builder -> {});
    }

    /** Starts a node with further settings, without waiting for it. */
    public ElastickvNode start(Consumer<Elastickv> further) {
        String name = "i" + started.incrementAndGet();
        return start(name, directoryOf(name), further);
    }

    /** Starts a node with a given identity, without waiting for it. */
    public ElastickvNode start(String name, Path directory, Consumer<Elastickv> further) {
        isolated.remove(name);
        blind.remove(name);
        Elastickv builder = Elastickv.builder()
                .disposable()
                .meetingPlace(placeOf(name))
                .name(name)
                .dataDirectory(directory)
                .address("127.0.0.1", 0)
                .storage(StorageEngine.HEAP)
                .shards(4)
                .closeOnShutdown(false)
                .faults(network, System::currentTimeMillis);
        settings.accept(builder);
        further.accept(builder);
        ElastickvNode node = builder.start();
        List<ClusterEvent> fired = new CopyOnWriteArrayList<>();
        events.put(name, fired);
        node.cluster().subscribe(fired::add);
        running.add(node);
        return node;
    }

    /** Sets a builder's wall clock to run ahead by the given time. */
    public void shiftClock(Elastickv builder, Duration by) {
        builder.faults(network, () -> System.currentTimeMillis() + by.toMillis());
    }

    /** Starts nodes at the same time, and waits until they are ready. */
    public List<ElastickvNode> startReady(int count) {
        List<ElastickvNode> nodes = IntStream.range(0, count)
                .mapToObj(i -> CompletableFuture.supplyAsync(this::start, task -> new Thread(task).start()))
                .toList()
                .stream()
                .map(CompletableFuture::join)
                .toList();
        nodes.forEach(node -> node.awaitReady(PATIENCE));
        return nodes;
    }

    /** Waits until the meeting place has all writes that were acknowledged before this call. */
    public static void awaitShipped(ElastickvNode node) {
        long beganNanos = System.nanoTime();
        await().atMost(PATIENCE)
                .until(() -> System.nanoTime() - beganNanos
                        > node.statistics().backupAge().orElseThrow().toNanos());
    }

    /** Returns the name of the base that the shipped log continues, or an empty string if there is none. */
    public String base() throws IOException {
        ShippedLog log = ShippedLog.read(new DirectoryMeetingPlace(root.resolve("meeting")));
        return log.hasBase() ? log.points().get(log.points().size() - 1).base().name() : "";
    }

    /** Waits for the end of the library's threads, other than the given ones. */
    public static void awaitNoNodeThreadsExcept(Set<Thread> earlier) {
        await().untilAsserted(() -> assertThat(Thread.getAllStackTraces().keySet())
                .filteredOn(
                        thread -> !earlier.contains(thread) && thread.getName().startsWith("elastickv-"))
                .isEmpty());
    }

    /** Delays or fails the calls that a node makes to the meeting place. */
    public interface Interceptor {
        /** Runs before each call. The name is that of the record or stream, or empty. */
        void before(String method, String name) throws IOException, InterruptedException;
    }

    /** Replaces the interceptor of all nodes. */
    public void intercept(Interceptor next) {
        interceptor = next;
    }

    private MeetingPlace placeOf(String name) {
        return (MeetingPlace) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {MeetingPlace.class}, (proxy, method, arguments) -> {
                    try {
                        interceptor.before(method.getName(), arguments == null ? "" : "" + arguments[0]);
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                        throw new InterruptedIOException();
                    }
                    if (blind.contains(name)) {
                        throw new IOException("the test has cut the connection");
                    }
                    try {
                        return method.invoke(place, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    /** Cuts a node off from the other nodes. */
    public void isolate(ElastickvNode node) {
        isolated.add(node.name());
    }

    /** Cuts a node off from the meeting place. */
    public void blind(ElastickvNode node) {
        blind.add(node.name());
    }

    /** Restores a node's connections. */
    public void heal(ElastickvNode node) {
        isolated.remove(node.name());
        blind.remove(node.name());
    }

    /** Closes nodes at the same time, and waits until they have ended. */
    public void stop(List<ElastickvNode> nodes) {
        nodes.stream().map(this::closeInBackground).toList().forEach(DisposableCluster::join);
    }

    /** Ends a node so that neither the other nodes nor the meeting place hear of it. Its directory stays. */
    public void crash(ElastickvNode node) {
        isolate(node);
        blind(node);
        Thread closer = closeInBackground(node);
        // An interrupt of the node's own closing thread ends the wait for a hand-over that cannot succeed.
        await().atMost(PATIENCE)
                .until(() -> !closer.isAlive() || interruptWaiting("elastickv-" + node.name() + "-close"));
        join(closer);
    }

    private static boolean interruptWaiting(String threadName) {
        List<Thread> waiting = Thread.getAllStackTraces().keySet().stream()
                .filter(thread ->
                        thread.getName().equals(threadName) && thread.getState() == Thread.State.TIMED_WAITING)
                .toList();
        waiting.forEach(Thread::interrupt);
        return !waiting.isEmpty();
    }

    private Thread closeInBackground(ElastickvNode node) {
        running.remove(node);
        Thread closer = new Thread(node::close, "closer-of-" + node.name());
        closer.start();
        return closer;
    }

    private static void join(Thread thread) {
        await().atMost(PATIENCE).pollInterval(Duration.ofMillis(10)).until(() -> !thread.isAlive());
    }

    @Override
    public void close() {
        running.forEach(this::isolate);
        running.forEach(this::blind);
        running.forEach(this::crash);
    }
}
