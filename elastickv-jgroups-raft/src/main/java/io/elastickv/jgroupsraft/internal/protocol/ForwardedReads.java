package io.elastickv.jgroupsraft.internal.protocol;

import io.elastickv.embedded.internal.engine.ReadIndex;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.ReadRequest;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.ReadResponse;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.jgroups.Address;

/**
 * Serves linearizable reads on a follower or learner by asking the leader for a read index, as in Raft's ReadIndex
 * protocol. Reads that arrive together share one request to the leader.
 */
final class ForwardedReads {

    private record Request(long deadline, List<CompletableFuture<ReadIndex>> reads) {}

    private final Consensus node;
    private final Map<Long, Request> sent = new LinkedHashMap<>();
    private final List<CompletableFuture<ReadIndex>> unsent = new ArrayList<>();
    private long nextId;

    ForwardedReads(Consensus node, Random random) {
        this.node = node;
        // Start the request IDs at a random number. A late response to a request from before a restart then cannot
        // match a new request.
        this.nextId = random.nextLong() >>> 2;
    }

    void add(CompletableFuture<ReadIndex> result) {
        if (node.leader() == null) {
            fail(List.of(result));
        } else {
            unsent.add(result);
        }
    }

    /** Sends the new reads, and fails the reads whose request or response was lost. */
    void flush() {
        Address leader = node.leader();
        if (leader != null && !unsent.isEmpty()) {
            sent.put(nextId, new Request(node.now() + node.timing.electionNanos(), List.copyOf(unsent)));
            unsent.clear();
            node.send(leader, new ReadRequest(nextId++));
        }
        for (Iterator<Request> oldest = sent.values().iterator(); oldest.hasNext(); ) {
            Request request = oldest.next();
            if (request.deadline() > node.now()) {
                break;
            }
            oldest.remove();
            fail(request.reads());
        }
    }

    void onResponse(ReadResponse response) {
        Request request = sent.remove(response.id());
        if (request == null) {
            return;
        }
        if (response.index() == ReadResponse.REFUSED) {
            fail(request.reads());
        } else {
            ReadIndex index = new ReadIndex(response.index(), response.clockMillis());
            request.reads().forEach(read -> read.complete(index));
        }
    }

    void failAll() {
        sent.values().forEach(request -> fail(request.reads()));
        sent.clear();
        fail(unsent);
        unsent.clear();
    }

    private void fail(List<CompletableFuture<ReadIndex>> reads) {
        for (CompletableFuture<ReadIndex> read : reads) {
            read.completeExceptionally(
                    new NotLeaderException("Node " + node.self.name() + " cannot reach a leader to confirm the read."));
        }
    }
}
