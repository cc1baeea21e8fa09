package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryCodec;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.transport.Rpc;
import java.nio.ByteBuffer;
import java.util.function.BiFunction;
import java.util.function.LongUnaryOperator;

/** Gives the simulation access to the constructor of {@link Router} that replaces the network and the clock. */
public final class SimulatedRouters {

    /** The RPC endpoint of a simulated process. */
    public interface Transport extends Rpc {}

    private SimulatedRouters() {}

    /** Returns the response to a forwarded query after {@code change} has replaced the query's result. */
    public static ByteBuffer changeResult(
            byte[] request, ByteBuffer answer, BiFunction<Query, QueryResult, QueryResult> change) {
        RouterProtocol.Response response = RouterProtocol.decodeResponse(answer.duplicate());
        if (response.status() != RouterProtocol.Status.OK) {
            return answer;
        }
        Query query = QueryCodec.decode(
                RouterProtocol.decodeRequest(ByteBuffer.wrap(request)).body());
        QueryResult changed = change.apply(query, QueryCodec.decodeResult(response.body()));
        return ByteBuffer.wrap(RouterProtocol.response(
                response.status(), response.term(), response.leader(), QueryCodec.encode(changed)));
    }

    /** Creates a router that takes all time and randomness from {@code scheduler}. */
    public static Router create(String self, Transport transport, Scheduler scheduler) {
        LongUnaryOperator jitter = bound -> scheduler.random().nextLong(bound);
        return new Router(self, transport, 1_000, 16 << 20, jitter, scheduler);
    }
}
