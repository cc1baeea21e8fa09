package io.elastickv.embedded.internal.routing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.ResultCodec;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryCodec;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.raft.ManualLoop;
import io.elastickv.embedded.internal.routing.RouterProtocol.Status;
import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import io.elastickv.embedded.internal.transport.RpcHandler;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A client of one shard, which runs on node n0. Node n0 has no replica of the shard. The test simulates the other
 * nodes.
 */
public final class ClientFixture implements AutoCloseable {

    public static final Duration TIMEOUT = Duration.ofSeconds(5);
    /** The time at which sessions are opened, according to the log of every shard. */
    static final long OPENED_MILLIS = 1_700_000_000_000L;

    /** A request that the client has sent and that the test has not answered yet. */
    public final class Sent {
        final String peer;
        final int method;
        public final byte[] payload;
        private final RpcCallback callback;
        private boolean answered;
        /** The time at which the transport would give up on the answer. */
        long deadlineNanos;

        Sent(String peer, int method, byte[] payload, RpcCallback callback) {
            this.peer = peer;
            this.method = method;
            this.payload = payload.clone();
            this.callback = callback;
        }

        byte[] body() {
            return RouterProtocol.decodeRequest(ByteBuffer.wrap(payload)).body();
        }

        int flags() {
            return RouterProtocol.decodeRequest(ByteBuffer.wrap(payload)).flags();
        }

        public Envelope envelope() {
            return CommandCodec.decode(body());
        }

        Query query() {
            return QueryCodec.decode(body());
        }

        public void result(CommandResult result) {
            respond(RouterProtocol.response(Status.OK, 0, null, ResultCodec.encode(result)));
        }

        void result(QueryResult result) {
            respond(RouterProtocol.response(Status.OK, 0, null, QueryCodec.encode(result)));
        }

        void refuse(Status status, long term, String leader) {
            respond(RouterProtocol.response(status, term, leader, RouterProtocol.NO_BODY));
        }

        public void respond(byte[] response) {
            once();
            callback.success(ByteBuffer.wrap(response).asReadOnlyBuffer());
            manual.run();
        }

        public void fail(RpcFailure failure) {
            once();
            callback.failure(failure);
            manual.run();
        }

        private void once() {
            assertThat(answered).isFalse();
            answered = true;
        }
    }

    public final ManualLoop manual = new ManualLoop(null);
    public final ShardRoute route = new ShardRoute(1, 1, List.of(new SlotRange(0, 16383)), List.of("n1", "n2", "n3"));
    final Admission admission;
    public final ShardClient client;
    public final List<Sent> sent = new ArrayList<>();
    /** Nodes that are known to be unreachable. */
    final Set<String> silent = new HashSet<>();

    public ClientFixture() {
        this(1000);
    }

    ClientFixture(int maxOperations) {
        admission = new Admission(maxOperations, 1 << 20);
        client = new ShardClient(
                "n0",
                route,
                manual.loop(),
                new Rpc() {
                    @Override
                    public void register(int method, RpcHandler handler) {}

                    @Override
                    public void call(String peer, int method, byte[] payload, long timeoutNanos, RpcCallback callback) {
                        assertThat(timeoutNanos).isPositive();
                        Sent request = new Sent(peer, method, payload, callback);
                        request.deadlineNanos = manual.nanos() + timeoutNanos;
                        sent.add(request);
                    }

                    @Override
                    public boolean reaches(String peer) {
                        return !silent.contains(peer);
                    }
                },
                admission,
                new Routes() {
                    @Override
                    public SlowCalls slowCalls() {
                        return new SlowCalls("client", this::table, System::nanoTime, () -> false);
                    }

                    @Override
                    public @Nullable RouteTable table() {
                        return null;
                    }

                    @Override
                    public void learn(List<RouterProtocol.Owner> owners) {}

                    @Override
                    public void isStale(int slot) {}
                },
                Backoff.RANDOM,
                null);
        route.client(client);
    }

    Told<CommandResult> write(String key) {
        return write(new Command.Increment(key.getBytes(UTF_8), 1), TIMEOUT);
    }

    Told<CommandResult> write(Command command, Duration timeout) {
        Told<CommandResult> told = new Told<>();
        ShardOperation.Write write = new ShardOperation.Write(
                KeySlot.of(Bytes.utf8("any")), command, manual.nanos(), manual.nanos() + timeout.toNanos(), told);
        assertThat(admission.take(write, 10)).isTrue();
        manual.run(() -> client.take(write));
        return told;
    }

    Told<QueryResult> read(String key, long maxStalenessNanos) {
        return read(key, maxStalenessNanos, new Told<>());
    }

    Told<QueryResult> read(String key, long maxStalenessNanos, Told<QueryResult> told) {
        ShardOperation.Read read = new ShardOperation.Read(
                KeySlot.of(Bytes.utf8(key)),
                null,
                new Query.Get(key.getBytes(UTF_8)),
                maxStalenessNanos,
                manual.nanos(),
                manual.nanos() + TIMEOUT.toNanos(),
                told);
        assertThat(admission.take(read, 0)).isTrue();
        manual.run(() -> client.take(read));
        return told;
    }

    /** Removes and returns the oldest sent request that the test has not taken yet. */
    public Sent take() {
        assertThat(sent).as("waiting for an answer").isNotEmpty();
        return sent.remove(0);
    }

    /**
     * Returns the next request that the client sends. If nothing has been sent yet, advances the clock by up to one
     * second until a request is sent.
     */
    public Sent takeLater() {
        for (int i = 0; i < 100 && sent.isEmpty(); i++) {
            manual.advance(Duration.ofMillis(10));
        }
        return take();
    }

    /** Answers the client's request to open a session. The client must not have sent any other request. */
    void openSession(long id) {
        Sent open = takeLater();
        assertThat(open.envelope().command()).isInstanceOf(Command.OpenSession.class);
        assertThat(open.envelope().sessionId()).isZero();
        open.result(new CommandResult.SessionOpened(id, OPENED_MILLIS));
    }

    /** Opens a session by performing a successful write. */
    public void withSession(long id) {
        Told<CommandResult> first = write("first");
        openSession(id);
        take().result(new CommandResult.Incremented(1));
        assertThat(first.succeeded()).isTrue();
    }

    /**
     * Asserts that all admitted operations have released their share of the node's limits. If operations leaked their
     * share, the node would eventually refuse new operations.
     */
    void assertAllReleased() {
        assertThat(admission.operations()).as("operations admitted").isZero();
        assertThat(admission.bytes()).as("bytes admitted").isZero();
    }

    @Override
    public void close() {
        manual.close();
    }

    /** Refuses all requests as a shard without a leader does, and returns their number. */
    int refuseFor(int seconds) {
        int refused = 0;
        for (int step = 0; step < seconds * 100; step++) {
            manual.advance(Duration.ofMillis(10));
            for (; !sent.isEmpty(); refused++) {
                take().refuse(RouterProtocol.Status.NOT_LEADER, 1, null);
            }
        }
        return refused;
    }
}
