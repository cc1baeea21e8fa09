package io.elastickv.embedded.internal.routing;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.ResultCodec;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryCodec;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.raft.ManualLoop;
import io.elastickv.embedded.internal.routing.RouterProtocol.Owner;
import io.elastickv.embedded.internal.routing.RouterProtocol.Request;
import io.elastickv.embedded.internal.routing.RouterProtocol.Status;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * Simulates request routing in virtual time. Nodes without replicas send requests to three nodes that have replicas.
 * Shards are split, leaders change, and the nodes learn of these changes late and incompletely. The seed determines
 * every event.
 *
 * <p>The shards use the real state machine, but no Raft. Each shard has a single state machine, which applies commands
 * in their order of arrival.
 */
final class ShardWorld implements AutoCloseable {

    static final List<String> STORES = List.of("s1", "s2", "s3");

    /** The state of a shard, on which all its replicas agree. */
    final class Shard {
        final int id;
        final ShardStateMachine machine;
        long index;
        long epoch;
        int first;
        int last;
        String leader;
        long term = 1;
        /**
         * Records which shard owned which slots after each split of this shard. A simulated node learns these records
         * just before it answers a request with {@code WRONG_SHARD}. A real node would have the same knowledge, because
         * it gives that answer only after it has applied the split.
         */
        final List<Claim> splits = new ArrayList<>();
        /** The time before which no node serves this shard. */
        long readyNanos;

        Shard(int id, ShardStateMachine machine, long index, long epoch, int first, int last) {
            this.id = id;
            this.machine = machine;
            this.index = index;
            this.epoch = epoch;
            this.first = first;
            this.last = last;
            this.leader = STORES.get(random.nextInt(3));
        }

        Claim claim() {
            return new Claim(id, epoch, List.of(new SlotRange(first, last)), random.nextBoolean() ? STORES : List.of());
        }
    }

    private record Event(long nanos, long order, Runnable what) {}

    final Random random;
    final ManualLoop manual = new ManualLoop(null);
    final TreeMap<Integer, Shard> shards = new TreeMap<>();
    /** For each node with replicas, the slot owners that the node knows. */
    private final Map<String, RouteBook> books = new HashMap<>();

    final List<Router> routers = new ArrayList<>();
    /** Whether requests and answers are lost, delayed and refused. */
    boolean faults;
    /** The maximum delay of a message. */
    int delayMicros = 3000;
    /** Called for every request before the request is served. */
    BiConsumer<String, Request> watch = (node, request) -> {};

    private final PriorityQueue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::nanos).thenComparingLong(Event::order));
    private final List<Claim> history = new ArrayList<>();
    private long nextEvent;
    private int nextShard;
    private long millis = 1_000_000;
    boolean hasLeapt;

    ShardWorld(long seed, int shardCount, int routerCount) {
        random = new Random(seed);
        List<Claim> claims = new ArrayList<>();
        for (int i = 0; i < shardCount; i++) {
            int first = KeySlot.COUNT * i / shardCount;
            int last = KeySlot.COUNT * (i + 1) / shardCount - 1;
            ShardStateMachine machine = ShardStateMachine.create(
                    i, 1, SlotRanges.of(first, last), StorageKind.HEAP, StorageOptions.DEFAULTS);
            machine.onSplit(this::splitOff);
            Shard shard = new Shard(i, machine, 0, 1, first, last);
            shards.put(i, shard);
            claims.add(new Claim(i, 1, shard.claim().slots(), STORES));
        }
        nextShard = shardCount;
        for (String store : STORES) {
            books.put(store, new RouteBook());
            books.get(store).learn(claims);
        }
        history.addAll(claims);
        for (int i = 0; i < routerCount; i++) {
            Router router = new Router(
                    "c" + i,
                    new RpcStub(this::call, (method, handler) -> {}),
                    100_000,
                    1 << 30,
                    bound -> (long) (random.nextDouble() * bound),
                    new SystemScheduler(Environment.SYSTEM, "test"));
            router.open(claims, id -> manual.loop());
            routers.add(router);
        }
        manual.run();
    }

    // ---- time

    long nanos() {
        return manual.nanos();
    }

    void after(long nanos, Runnable what) {
        events.add(new Event(nanos() + nanos, nextEvent++, what));
    }

    /** Advances the virtual time one millisecond at a time, and runs all events that become due. */
    void advance(long forMillis) {
        for (long i = 0; i < forMillis; i++) {
            manual.advance(Duration.ofMillis(1));
            Event due;
            while ((due = events.peek()) != null && due.nanos <= nanos()) {
                events.poll();
                due.what.run();
                manual.run();
            }
        }
    }

    /** Advances the wall clock far enough that the sessions expire. */
    void leap() {
        hasLeapt = true;
        millis += 3_700_000;
    }

    long millis() {
        return millis;
    }

    // ---- what happens to shards

    Shard ownerOf(int slot) {
        for (Shard shard : shards.values()) {
            if (slot >= shard.first && slot <= shard.last) {
                return shard;
            }
        }
        throw new AssertionError("nobody owns slot " + slot);
    }

    /**
     * Splits the shard that owns {@code slot}, so that the new shard starts at {@code slot}. The slot must not be the
     * shard's first slot.
     */
    void split(int slot) {
        Shard parent = ownerOf(slot);
        int id = nextShard++;
        CommandResult result = apply(
                parent,
                CommandCodec.encode(Envelope.of(new OwnershipCommand.SplitShard(
                        parent.epoch, parent.epoch + 1, slot, id, parent.epoch + 1, new byte[0]))));
        if (!(result instanceof CommandResult.ShardSplit)) {
            throw new AssertionError(result.toString());
        }
        history.add(parent.claim());
        history.add(shards.get(id).claim());
        parent.splits.add(parent.claim());
        parent.splits.add(shards.get(id).claim());
    }

    private void splitOff(ShardStateMachine machine, OwnershipCommand.SplitShard split, ShardStateMachine child) {
        Shard parent = ownerOf(split.firstSlot());
        Shard right = new Shard(
                split.newShard(), child, child.appliedIndex(), split.newEpoch(), split.firstSlot(), parent.last);
        parent.last = split.firstSlot() - 1;
        parent.epoch = split.epoch();
        if (random.nextBoolean()) {
            right.leader = parent.leader;
        }
        right.readyNanos = nanos() + random.nextInt(20_000_000);
        shards.put(right.id, right);
    }

    /** Splits a shard at a random slot. */
    void splitSomewhere() {
        int slot = 1 + random.nextInt(KeySlot.COUNT - 1);
        if (ownerOf(slot).first < slot) {
            split(slot);
        }
    }

    void changeLeader() {
        List<Shard> all = new ArrayList<>(shards.values());
        Shard shard = all.get(random.nextInt(all.size()));
        shard.leader = STORES.get(random.nextInt(3));
        shard.term++;
    }

    /** Tells one random node about a random subset of all slot ownership claims so far, including outdated claims. */
    void spread() {
        List<Claim> told = new ArrayList<>();
        for (Claim claim : history) {
            if (random.nextInt(4) == 0) {
                told.add(claim);
            }
        }
        int who = random.nextInt(STORES.size() + routers.size());
        if (who < STORES.size()) {
            books.get(STORES.get(who)).learn(told);
        } else {
            routers.get(who - STORES.size()).learn(told);
            manual.run();
        }
    }

    /** Tells every node about all slot ownership claims. */
    void spreadAll() {
        books.values().forEach(book -> book.learn(history));
        routers.forEach(router -> router.learn(history));
        manual.run();
    }

    private CommandResult apply(Shard shard, byte[] envelope) {
        byte[] copy = envelope.clone();
        CommandCodec.stampTime(copy, millis++);
        return shard.machine.apply(++shard.index, copy);
    }

    // ---- the network

    private void call(String peer, int method, byte[] payload, long timeoutNanos, RpcCallback callback) {
        byte[] sent = payload.clone();
        boolean[] answered = new boolean[1];
        int fate = faults ? random.nextInt(30) : 29;
        if (fate == 0) {
            after(delay(), () -> answer(answered, () -> callback.failure(RpcFailure.NOT_SENT)));
            return;
        }
        long requestNanos = fate <= 2
                ? Math.min(timeoutNanos, ShardClient.ATTEMPT_TIMEOUT_NANOS) + delay() * random.nextInt(500)
                : delay();
        if (fate != 3) {
            after(requestNanos, () -> {
                byte[] response = serve(peer, method, sent);
                if (fate != 4 && fate != 5) {
                    after(
                            delay(),
                            () -> answer(
                                    answered,
                                    () -> callback.success(
                                            ByteBuffer.wrap(response).asReadOnlyBuffer())));
                }
            });
        }
        after(timeoutNanos, () -> answer(answered, () -> callback.failure(RpcFailure.NO_ANSWER)));
    }

    private long delay() {
        return 1000L * (100 + random.nextInt(delayMicros));
    }

    private void answer(boolean[] answered, Runnable what) {
        if (!answered[0]) {
            answered[0] = true;
            what.run();
            manual.run();
        }
    }

    private byte[] serve(String node, int method, byte[] payload) {
        Request request = RouterProtocol.decodeRequest(ByteBuffer.wrap(payload));
        watch.accept(node, request);
        Shard shard = shards.get(request.shard());
        if (shard == null || shard.readyNanos > nanos()) {
            return RouterProtocol.response(Status.NOT_HERE, 0, null, claims(node, request.slot()));
        }
        if (faults && random.nextInt(20) == 0) {
            return RouterProtocol.response(Status.OVERLOADED, shard.term, shard.leader, RouterProtocol.NO_BODY);
        }
        if (method == RpcMethods.READ) {
            Query query = QueryCodec.decode(request.body());
            QueryResult result = shard.machine.query(query, millis);
            if (result instanceof QueryResult.WrongShard
                    && (request.slot() != RouterProtocol.NO_SLOT || query instanceof Query.GetMany)) {
                int slot = query instanceof Query.GetMany many
                        ? KeySlot.of(many.keys().get(random.nextInt(many.keys().size())))
                        : request.slot();
                books.get(node).learn(shard.splits);
                return RouterProtocol.response(Status.WRONG_SHARD, 0, null, claims(node, slot));
            }
            return RouterProtocol.response(Status.OK, 0, null, QueryCodec.encode(result));
        }
        if (!node.equals(shard.leader)) {
            return RouterProtocol.response(
                    Status.NOT_LEADER, shard.term, random.nextInt(3) > 0 ? shard.leader : null, RouterProtocol.NO_BODY);
        }
        if (faults && random.nextInt(20) == 0) {
            if (random.nextBoolean()) {
                apply(shard, request.body());
            }
            return RouterProtocol.response(Status.UNKNOWN, shard.term, null, RouterProtocol.NO_BODY);
        }
        CommandResult result = apply(shard, request.body());
        if (result instanceof CommandResult.WrongShard && request.slot() != RouterProtocol.NO_SLOT) {
            books.get(node).learn(shard.splits);
            return RouterProtocol.response(Status.WRONG_SHARD, 0, null, claims(node, request.slot()));
        }
        return RouterProtocol.response(Status.OK, 0, null, ResultCodec.encode(result));
    }

    /** Encodes the owner of {@code slot} as known to {@code node}. The node's information may be outdated. */
    private byte[] claims(String node, int slot) {
        if (slot == RouterProtocol.NO_SLOT) {
            return RouterProtocol.NO_BODY;
        }
        return RouterProtocol.claims(
                List.of(new Owner(books.get(node).table().runOf(slot).claim(), 0, null)));
    }

    @Override
    public void close() {
        routers.forEach(router -> router.shutDown("the test has ended"));
        manual.close();
        shards.values().forEach(shard -> shard.machine.close());
    }
}
