package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.raft.KeyGrants;
import io.elastickv.embedded.internal.shard.ChangedParts;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcHandler;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A node without a replica that holds a lease on both keys. The steps play the event loop and the leader. */
public final class KeyLeaseRace extends LeaseRace {
    private final Map<Integer, RpcHandler> handlers = new HashMap<>();
    private long leaseNumber;
    private Runnable answer;

    public KeyLeaseRace() {
        attach(null);
        reads.useKeyLeases(
                new RpcStub(this::answerAsLeader, handlers::put), nodeLeases, new LeasedReads.Limit(1 << 20));
        for (int i = 0; i < 3; i++) {
            fetch();
        }
        deliverAnswer();
        deliverAnswer();
        heatKeys();
        expectLease();
    }

    /** Reads both keys so often that the node fetches them again right after a write. */
    private void heatKeys() {
        for (int i = 0; i < 8; i++) {
            KEYS.forEach(reads::get);
        }
    }

    @Override
    void write(int round) {
        if (round % 2 == 0) {
            writeKeys();
        } else {
            writeSlot();
        }
        // A lost count of reads can delay the next lease by some dozen misses.
        for (int i = 0; i < 1_000 && (reads.get(FIRST) == null || reads.get(SECOND) == null); i++) {
            fetch();
            deliverAnswer();
        }
        heatKeys();
    }

    private void answerAsLeader(String peer, int method, byte[] payload, long timeoutNanos, RpcCallback callback) {
        KeyLeaseProtocol.Request request = KeyLeaseProtocol.Request.decode(ByteBuffer.wrap(payload));
        leaseNumber = request.number();
        if (request.action() instanceof KeyLeaseProtocol.Open) {
            prepareAnswer(callback, new KeyLeaseProtocol.Opened(0, new KeyGrants.Electorate(1, List.of("leader"))));
        } else if (request.action() instanceof KeyLeaseProtocol.Fetch fetch) {
            var value = new QueryResult.Value(new StoredValue(bytesOf(written), 1, EXPIRY_MILLIS));
            prepareAnswer(
                    callback,
                    new KeyLeaseProtocol.Fetched(
                            0, false, Collections.nCopies(fetch.keys().size(), Optional.of(value))));
        } else {
            writeElsewhere(); // The node has returned its grant.
        }
    }

    private void prepareAnswer(RpcCallback callback, Writable message) {
        answer = () -> callback.success(ByteBuffer.wrap(ByteWriter.encode(message)));
    }

    /** Misses both keys, so that the node asks for them. */
    public void fetch() {
        reads.query(route, new Query.GetMany(KEYS, 1024));
        loop.step();
    }

    public void deliverAnswer() {
        Runnable next = answer;
        answer = () -> {};
        next.run();
        loop.step();
    }

    public void writeKeys() {
        writeAfterInvalidating(List.of(ChangedParts.partOf(FIRST), ChangedParts.partOf(SECOND)));
    }

    public void writeSlot() {
        writeAfterInvalidating(List.of(ChangedParts.allKeysOf(SLOT)));
    }

    public void revoke() {
        writeAfterInvalidating(List.of());
    }

    /** A planted bug: reads both keys without checking that the first key is still current. */
    public void readBothInOnePass() {
        QueryResult.Value first = reads.get(FIRST);
        QueryResult.Value second = reads.get(SECOND);
        if (first != null && second != null) {
            checkBoth(0, List.of(first.value(), second.value()));
        }
    }

    private void writeAfterInvalidating(List<Integer> parts) {
        byte[] notice = ByteWriter.encode(new KeyLeaseProtocol.Invalidation(0, leaseNumber, parts));
        handlers.get(RpcMethods.KEY_INVALIDATION)
                .handle("leader", ByteBuffer.wrap(notice), confirmation -> writeElsewhere());
        loop.step();
    }
}
