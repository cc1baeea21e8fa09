package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryCodec;
import io.elastickv.embedded.internal.command.query.QueryResult;
import java.nio.ByteBuffer;
import java.util.function.BiFunction;

/** Lets the simulation plant bugs in the responses that a {@link Router} receives. */
public final class SimulatedRouters {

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
}
