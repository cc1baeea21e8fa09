package io.elastickv.embedded.internal.replicas.checkpoint;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.NodeMetrics;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.files.FaultyFiles;
import io.elastickv.embedded.internal.node.base.DutyCycle;
import io.elastickv.embedded.internal.placement.plan.model.DataSize;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots.Incoming;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.log.NodeLogStats;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import io.elastickv.embedded.internal.transport.Responder;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import io.elastickv.embedded.internal.transport.RpcHandler;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * Simulates nodes with one replica each on a single thread. All work is queued, and time advances when the queue is
 * empty.
 */
final class TransferFixture implements AutoCloseable {

    static final int GROUP = 5;
    static final Configuration MEMBERS = Configuration.of(List.of("a", "b", "c"));
    private static final Path DIRECTORY = Path.of("/data/checkpoints/5");
    private static final StorageOptions SMALL = new StorageOptions(4096, 64, 2, 64);

    private record Later(long atNanos, long order, Runnable task) {}

    private final ArrayDeque<Runnable> queue = new ArrayDeque<>();
    private final Queue<Later> timers = new PriorityBlockingQueue<>(
            16,
            (a, b) -> a.atNanos() != b.atNanos()
                    ? Long.compare(a.atNanos(), b.atNanos())
                    : Long.compare(a.order(), b.order()));
    private long order;
    long nanos = 1_000_000_000L;
    final Map<String, Node> nodes = new HashMap<>();
    final Set<String> unreachable = new HashSet<>();

    /** Runs before each request for a chunk is served. */
    Runnable onRead = () -> {};

    int calls;

    /** The number of checkpoints that nodes created from now on keep. */
    int retained = 2;

    /** Whether the cluster version allows snapshots from followers, and the files of databases. */
    boolean direct = true;

    /** One node with a replica of the group. */
    final class Node implements SnapshotSenders, AutoCloseable {

        final String name;
        final FaultyFiles files = new FaultyFiles();
        final CheckpointMetrics figures = new CheckpointMetrics();
        final List<Integer> wanted = new ArrayList<>();
        final Map<Integer, RpcHandler> handlers = new HashMap<>();
        final ShardStateMachine machine;
        final CheckpointDirectory directory;
        final ShardCheckpoints checkpoints;
        final SnapshotServer server;
        long index;
        MemoryRoom belowLimit = MemoryRoom.UNKNOWN;
        MemoryRoom physical = MemoryRoom.UNKNOWN;

        /** The member to which this node refers its readers. */
        Optional<String> sender = Optional.empty();

        Node(String name, long bytesPerSecond, ShardStateMachine machine, Optional<CheckpointDirectory> real)
                throws IOException {
            this.name = name;
            this.machine = machine;
            directory = real.isPresent() ? real.get() : CheckpointDirectory.open(files, DIRECTORY, GROUP);
            SnapshotFetcher fetcher = new SnapshotFetcher(
                    TransferFixture.this::call,
                    TransferFixture.this::after,
                    () -> nanos,
                    new SnapshotMemory(() -> belowLimit, () -> physical, DataSize.NONE),
                    () -> direct);
            checkpoints = new ShardCheckpoints(
                    Environment.SYSTEM,
                    GROUP,
                    machine,
                    directory,
                    fetcher,
                    queue::add,
                    retained,
                    new DutyCycle(System::nanoTime, LockSupport::parkNanos),
                    figures,
                    () -> nanos);
            server = new SnapshotServer(
                    group -> group == GROUP ? checkpoints : null,
                    this,
                    wanted::add,
                    queue::add,
                    TransferFixture.this::after,
                    () -> nanos,
                    bytesPerSecond,
                    figures);
            server.register(handlers::put);
        }

        String member() {
            return MemberId.of(name, "1");
        }

        @Override
        public void choose(int group, String receiver, long leastIndex, Consumer<Optional<String>> chosen) {
            chosen.accept(sender);
        }

        @Override
        public boolean isLocal(int group, String member) {
            return member.equals(member());
        }

        void put(String key, byte[] value) {
            byte[] envelope = CommandCodec.encode(Envelope.of(
                    new Command.Put(key.getBytes(UTF_8), value, Precondition.ALWAYS, ExpiryChange.NEVER, false)));
            machine.apply(++index, envelope);
        }

        void fill(int count, long seed) {
            Random random = new Random(seed);
            for (int i = 0; i < count; i++) {
                byte[] value = new byte[10_000];
                random.nextBytes(value);
                put("key-" + i, value);
            }
        }

        void checkpoint() {
            try (GroupSnapshots.Capture capture = checkpoints.capture(index, 1, MEMBERS)) {
                capture.write();
            }
        }

        byte[] get(String key) {
            var found = (QueryResult.Value) machine.query(new Query.Get(key.getBytes(UTF_8)), 0);
            return found.value() == null ? new byte[0] : found.value().value();
        }

        @Override
        public void close() {
            machine.close();
        }

        NodeMetrics metrics() {
            return figures.with(new NodeLogStats(0, 0, 0, 0, 0, 0));
        }
    }

    Node node(String name) {
        return node(name, 1L << 40);
    }

    Node node(String name, long bytesPerSecond) {
        var machine = ShardStateMachine.create(GROUP, 1, SlotRanges.of(0, 16383), StorageKind.HEAP, SMALL);
        return node(name, bytesPerSecond, machine, Optional.empty());
    }

    Node node(String name, long bytesPerSecond, ShardStateMachine machine, Optional<CheckpointDirectory> real) {
        try {
            Node node = new Node(name, bytesPerSecond, machine, real);
            nodes.put(name, node);
            return node;
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private synchronized void after(long delayNanos, Runnable task) {
        timers.add(new Later(nanos + delayNanos, order++, task));
    }

    /** Simulates an RPC, whose reply or failure is delivered asynchronously. */
    private void call(String to, int method, byte[] payload, long timeoutNanos, RpcCallback callback) {
        calls++;
        queue.add(() -> {
            Node target = nodes.get(to);
            if (target == null || unreachable.contains(to)) {
                callback.failure(RpcFailure.NOT_SENT);
                return;
            }
            if (method == RpcMethods.SNAPSHOT_READ) {
                onRead.run();
            }
            target.handlers.get(method).handle("reader", ByteBuffer.wrap(payload), new Responder() {
                @Override
                public void reply(byte[]... parts) {
                    int length = 0;
                    for (byte[] part : parts) {
                        length += part.length;
                    }
                    ByteBuffer all = ByteBuffer.allocate(length);
                    for (byte[] part : parts) {
                        all.put(part);
                    }
                    queue.add(() -> {
                        if (unreachable.contains(to)) {
                            callback.failure(RpcFailure.NO_ANSWER);
                        } else {
                            callback.success(all.flip());
                        }
                    });
                }
            });
        });
    }

    /** Runs the queued tasks and timers until {@code forNanos} of simulated time have passed or nothing is left. */
    void run(long forNanos) {
        long end = nanos + forNanos;
        while (true) {
            Runnable task = queue.poll();
            if (task != null) {
                task.run();
                continue;
            }
            Later next = timers.peek();
            if (next == null || next.atNanos() > end) {
                return;
            }
            timers.poll();
            nanos = Math.max(nanos, next.atNanos());
            next.task().run();
        }
    }

    /** Runs an action before the chunk with the given number is served. */
    void atRead(int number, Runnable action) {
        int[] reads = {0};
        onRead = () -> {
            if (++reads[0] == number) {
                action.run();
            }
        };
    }

    /** Loads and installs a fetched snapshot. */
    void install(End end) {
        end.incoming.load(end);
        run(0);
        end.incoming.install();
    }

    /** Records the results of fetching and loading a snapshot. */
    static final class End implements GroupSnapshots.FetchCallback, GroupSnapshots.LoadCallback {

        boolean loaded;
        Incoming incoming;
        Throwable failure;

        @Override
        public void fetched(Incoming one) {
            incoming = one;
        }

        @Override
        public void loaded() {
            loaded = true;
        }

        @Override
        public void failed(Throwable cause) {
            failure = cause;
        }
    }

    @Override
    public void close() {
        nodes.values().forEach(Node::close);
    }
}
