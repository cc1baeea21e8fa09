package io.elastickv.embedded.internal.routing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.ResultCodec;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryCodec;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.routing.RouterProtocol.Request;
import io.elastickv.embedded.internal.routing.RouterProtocol.Response;
import io.elastickv.embedded.internal.routing.RouterProtocol.Status;
import io.elastickv.embedded.internal.routing.leader.WaitTerms;
import io.elastickv.embedded.internal.transport.Responder;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import io.elastickv.embedded.internal.transport.RpcSender;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests how a node answers the operations that other nodes forward to it. */
@Timeout(60)
class RouterServerTest {

    private static final Logger LOGGER = (Logger) LoggerFactory.getLogger("io.elastickv.embedded.internal");
    private static final Bytes KEY = Bytes.utf8("key");
    private static final int SHARD = KeySlot.of(KEY) < 8192 ? 0 : 1;

    @TempDir
    Path directory;

    private StoreFixture node;

    @BeforeEach
    void start() {
        LOGGER.setLevel(Level.OFF);
        node = new StoreFixture(directory).open();
        node.store.blocking().put(KEY, KEY);
    }

    @AfterEach
    void stop() {
        node.close();
        LOGGER.setLevel(null);
    }

    /** A responder that keeps only the first answer, as the real transport does. */
    private static final class Answer implements Responder {
        final CompletableFuture<byte[]> bytes = new CompletableFuture<>();

        @Override
        public void reply(byte[]... parts) {
            assertThat(parts).hasNumberOfRows(1);
            if (!bytes.complete(parts[0])) {
                throw new AssertionError("answered twice");
            }
        }
    }

    private Response ask(int method, byte[] request) throws Exception {
        Answer answer = new Answer();
        node.handlers.get(method).handle("n2", ByteBuffer.wrap(request).asReadOnlyBuffer(), answer);
        return RouterProtocol.decodeResponse(ByteBuffer.wrap(answer.bytes.get(10, TimeUnit.SECONDS)));
    }

    private static byte[] increment() {
        return CommandCodec.encode(Envelope.of(new Command.Increment("n".getBytes(UTF_8), 1)));
    }

    @Test
    void aForwardedCommandIsAppliedAndItsResultSent() throws Exception {
        int shard = KeySlot.of(Bytes.utf8("n")) < 8192 ? 0 : 1;
        Response response = ask(
                RpcMethods.WRITE,
                RouterProtocol.request(shard, RouterProtocol.NO_SLOT, 0, WaitTerms.UNSTATED, increment()));
        assertThat(response.status()).isEqualTo(Status.OK);
        assertThat(ResultCodec.decode(response.body())).isEqualTo(new CommandResult.Incremented(1));
    }

    @Test
    void aForwardedQueryIsAnswered() throws Exception {
        byte[] query = QueryCodec.encode(new Query.Get("key".getBytes(UTF_8)));
        for (int flags : new int[] {0, RouterProtocol.FLAG_LOCAL}) {
            Response response = ask(
                    RpcMethods.READ,
                    RouterProtocol.request(SHARD, RouterProtocol.NO_SLOT, flags, WaitTerms.UNSTATED, query));
            assertThat(response.status()).isEqualTo(Status.OK);
            QueryResult.Value value = (QueryResult.Value) QueryCodec.decodeResult(response.body());
            assertThat(value.value().value()).isEqualTo("key".getBytes(UTF_8));
        }
    }

    @Test
    void aShardThatIsNotHereIsNotLedHere() throws Exception {
        Response response = ask(
                RpcMethods.WRITE,
                RouterProtocol.request(99, RouterProtocol.NO_SLOT, 0, WaitTerms.UNSTATED, increment()));
        assertThat(response.status()).isEqualTo(Status.NOT_HERE);
        assertThat(response.leader()).isNull();
    }

    @Test
    void aReplicaThatHasFailedIsNone() throws Exception {
        CompletableFuture<Void> done = new CompletableFuture<>();
        node.loop.execute(() -> {
            node.router.localGone(SHARD);
            done.complete(null);
        });
        done.get(10, TimeUnit.SECONDS);
        byte[] query = QueryCodec.encode(new Query.Get("key".getBytes(UTF_8)));
        assertThat(ask(
                                RpcMethods.READ,
                                RouterProtocol.request(SHARD, RouterProtocol.NO_SLOT, 0, WaitTerms.UNSTATED, query))
                        .status())
                .isEqualTo(Status.NOT_HERE);
        assertThat(ask(
                                RpcMethods.WRITE,
                                RouterProtocol.request(
                                        SHARD, RouterProtocol.NO_SLOT, 0, WaitTerms.UNSTATED, increment()))
                        .leader())
                .as("not this node")
                .isNull();
    }

    @Test
    void aCommandOfWhoDoesNotReachTheLeaderIsHandedOnOnce() throws Exception {
        Objects.requireNonNull(node.router.route(SHARD)).learn(1_000, "n3");
        byte[] answered = RouterProtocol.response(Status.OK, 0, null, new byte[] {5});
        List<Integer> flags = new ArrayList<>();
        node.others = (peer, method, payload, timeoutNanos, callback) -> {
            assertThat(peer).isEqualTo("n3");
            assertThat(method).isEqualTo(RpcMethods.WRITE);
            Request handedOn = RouterProtocol.decodeRequest(ByteBuffer.wrap(payload));
            assertThat(handedOn.body()).isEqualTo(increment());
            flags.add(handedOn.flags());
            callback.success(ByteBuffer.wrap(answered).asReadOnlyBuffer());
        };
        byte[] request = RouterProtocol.request(
                SHARD, RouterProtocol.NO_SLOT, RouterProtocol.FLAG_RELAY, WaitTerms.UNSTATED, increment());
        assertThat(ask(RpcMethods.WRITE, request).body()).containsExactly(5);
        assertThat(flags).as("whoever gets it next keeps it").containsExactly(0);

        node.others = (peer, method, payload, timeoutNanos, callback) -> callback.failure(RpcFailure.NO_ANSWER);
        assertThat(ask(RpcMethods.WRITE, request).status()).isEqualTo(Status.UNKNOWN);
        node.others = (peer, method, payload, timeoutNanos, callback) -> callback.failure(RpcFailure.NOT_SENT);
        assertThat(ask(RpcMethods.WRITE, request).status()).isEqualTo(Status.NOT_LEADER);
    }

    @Test
    void moreThanThereIsMemoryForIsRefusedUntilSomeIsAnswered() throws Exception {
        Objects.requireNonNull(node.router.route(SHARD)).learn(1_000, "n3");
        List<RpcCallback> asked = new CopyOnWriteArrayList<>();
        RpcSender<String> leader = (peer, method, payload, timeoutNanos, callback) -> asked.add(callback);
        new RouterServer("n1", node.router, new RpcStub(leader, node.handlers::put), 10).register();
        byte[] request = RouterProtocol.request(
                SHARD, RouterProtocol.NO_SLOT, RouterProtocol.FLAG_RELAY, WaitTerms.UNSTATED, increment());
        for (int i = 0; i < 3; i++) {
            Answer first = new Answer();
            node.handlers.get(RpcMethods.WRITE).handle("n2", ByteBuffer.wrap(request), first);
            assertThat(ask(RpcMethods.WRITE, request).status()).isEqualTo(Status.OVERLOADED);
            await().until(() -> !asked.isEmpty());
            asked.remove(0).failure(RpcFailure.NO_ROOM);
            assertThat(RouterProtocol.decodeResponse(ByteBuffer.wrap(first.bytes.get(10, TimeUnit.SECONDS)))
                            .status())
                    .as("whose outbox is full may be asked later")
                    .isEqualTo(Status.OVERLOADED);
        }
    }

    @Test
    void whatCannotBeReadIsSaidToBeMalformed() throws Exception {
        assertThat(ask(RpcMethods.WRITE, new byte[] {1, 2}).status()).isEqualTo(Status.MALFORMED);
        assertThat(ask(RpcMethods.READ, new byte[] {7, 0, 0, 0, 0, 0}).status()).isEqualTo(Status.MALFORMED);
        assertThat(ask(
                                RpcMethods.READ,
                                RouterProtocol.request(
                                        SHARD, RouterProtocol.NO_SLOT, 0, WaitTerms.UNSTATED, new byte[] {1, 99}))
                        .status())
                .isEqualTo(Status.MALFORMED);
    }

    @Test
    void noCommandThatCannotBeReadGetsIntoTheLog() throws Exception {
        Random random = new Random(3);
        byte[] good = increment();
        for (int i = 0; i < 500; i++) {
            byte[] bad = Arrays.copyOf(good, random.nextInt(good.length));
            assertThat(ask(
                                    RpcMethods.WRITE,
                                    RouterProtocol.request(SHARD, RouterProtocol.NO_SLOT, 0, WaitTerms.UNSTATED, bad))
                            .status())
                    .isEqualTo(Status.MALFORMED);
        }
        assertThat(node.store.blocking().get(KEY)).as("the replica serves on").isPresent();
    }

    @Test
    void aNodeThatHasEndedDoesNotClaimThatNothingHappens() {
        node.loop.close();
        // If a request handler throws an exception, the transport reports "no answer" to the sender. The sender then
        // treats the outcome as unknown.
        assertThatThrownBy(() -> ask(
                        RpcMethods.WRITE,
                        RouterProtocol.request(SHARD, RouterProtocol.NO_SLOT, 0, WaitTerms.UNSTATED, increment())))
                .isInstanceOf(RejectedExecutionException.class);
    }
}
