package io.elastickv.embedded.internal.eviction;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.transport.ReachableNodes;
import io.elastickv.embedded.internal.transport.RpcMethod;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Records how often and when this node reads the keys of maps, and adds up the records of all nodes on demand. The
 * tables are allocated at the first read. Thread-safe.
 */
public final class KeyUses {

    private static final int VERSION = 1;
    private static final int CELLS = RecentUses.cellsFor(HeapBudget.HEAP_BYTES);
    private static final long MILLI_NANOS = 1_000_000L;

    /**
     * The reads of one key on all nodes, whether they found the key or not.
     *
     * @param lastMillis the {@linkplain KeyUses#nowMillis time} of the last read, or {@link #NEVER}
     */
    record Reads(int hash, int count, long lastMillis) {
        static final long NEVER = Long.MIN_VALUE;
        static final Reads IGNORED = new Reads(0, 0, NEVER);
    }

    /** Asks for the counts of {@code hashes}, and then halves the counts of {@code aged}. */
    record Request(List<Integer> hashes, List<Integer> aged) implements Writable {
        @Override
        public void writeTo(ByteWriter out) {
            putInts(out.putByte(VERSION), hashes);
            putInts(out, aged);
        }

        static Request read(ByteReader in) {
            return new Request(getInts(in.expectVersion(VERSION)), getInts(in));
        }
    }

    /** One node's figures for the keys of a request. A list is empty if the node has no such figures. */
    record Report(List<Integer> counts, List<Integer> idleMillis) implements Writable {
        static final Report EMPTY = new Report(List.of(), List.of());

        @Override
        public void writeTo(ByteWriter out) {
            putInts(out, counts);
            putInts(out, idleMillis);
        }

        static Report decode(ByteBuffer answer) {
            return ByteReader.decode("reads", answer, in -> new Report(getInts(in), getInts(in)));
        }

        static Report decodeCounts(ByteBuffer answer) {
            return new Report(ByteReader.decode("uses", answer, KeyUses::getInts), List.of());
        }
    }

    private record Tables(UseCounts counts, RecentUses times) {}

    private static final RpcMethod<Report> READS =
            new RpcMethod<>(RpcMethods.KEY_READS, 1_000_000_000L, Report::decode);
    private static final RpcMethod<Report> COUNTS =
            new RpcMethod<>(RpcMethods.KEY_USES, 1_000_000_000L, Report::decodeCounts);

    private final ReachableNodes peers;
    private final LongSupplier nanoTime;
    private volatile @Nullable Tables tables;

    /** Creates the service and registers its RPC handlers. */
    public KeyUses(ReachableNodes peers, LongSupplier nanoTime) {
        this.peers = peers;
        this.nanoTime = nanoTime;
        peers.rpc.register(
                RpcMethods.KEY_READS,
                (from, payload, responder) -> responder.reply(ByteWriter.encode(answer(payload))));
        peers.rpc.register(RpcMethods.KEY_USES, (from, payload, responder) -> {
            Report own = answer(payload);
            responder.reply(ByteWriter.encode(out -> putInts(out, own.counts)));
        });
    }

    void used(Bytes key) {
        Tables own = tables;
        if (own == null) {
            own = allocate();
        }
        int hash = RecentUses.hash(UnsafeBytes.array(key));
        own.counts.increment(hash);
        own.times.touch(hash);
    }

    private synchronized Tables allocate() {
        if (tables == null) {
            tables = new Tables(new UseCounts(2 * CELLS), new RecentUses(CELLS / 2, MILLI_NANOS, nanoTime));
        }
        return tables;
    }

    /** Returns the time on this node's monotonic clock. */
    long nowMillis() {
        return Math.floorDiv(nanoTime.getAsLong(), MILLI_NANOS);
    }

    /** Returns how the nodes that answer have read each key, and then halves the counts of {@code aged}. */
    CompletableFuture<List<Reads>> of(List<Integer> hashes, List<Integer> aged) {
        if (hashes.isEmpty()) {
            return CompletableFuture.completedFuture(List.of());
        }
        Request request = new Request(hashes, aged);
        byte[] encoded = ByteWriter.encode(request);
        // Neither rounding nor a slow request may make a read appear later than it was.
        long askedMillis = nowMillis() - 1;
        Report own = answer(request);
        return Futures.all(peers.others().map(node -> ask(node, encoded))).thenApply(others -> {
            List<Report> reports = new ArrayList<>(others);
            reports.add(own);
            return IntStream.range(0, hashes.size())
                    .mapToObj(i -> sum(reports, i, hashes.get(i), askedMillis))
                    .toList();
        });
    }

    /** Asks a node for its report. A node of release 0.4.0 rejects the first method, and has only counts. */
    private CompletableFuture<Report> ask(String node, byte[] request) {
        return READS.call(peers.rpc, node, request)
                .thenCompose(reply -> reply.wasNotSent()
                        ? COUNTS.call(peers.rpc, node, request)
                        : CompletableFuture.completedFuture(reply))
                .thenApply(reply -> reply.answer().orElse(Report.EMPTY));
    }

    private static Reads sum(List<Report> reports, int index, int hash, long askedMillis) {
        int count = 0;
        int idleMillis = RecentUses.NEVER;
        for (Report report : reports) {
            if (index < report.counts.size()) {
                count += report.counts.get(index);
            }
            if (index < report.idleMillis.size()) {
                idleMillis = Math.min(idleMillis, report.idleMillis.get(index));
            }
        }
        return new Reads(hash, count, idleMillis == RecentUses.NEVER ? Reads.NEVER : askedMillis - idleMillis);
    }

    private Report answer(ByteBuffer request) {
        return answer(ByteReader.decode("a request for uses", request, Request::read));
    }

    private Report answer(Request request) {
        Tables own = tables;
        if (own == null) {
            return Report.EMPTY;
        }
        Report report = new Report(
                request.hashes.stream().map(own.counts::get).toList(),
                request.hashes.stream().map(own.times::idleTime).toList());
        request.aged.forEach(own.counts::halve);
        return report;
    }

    private static void putInts(ByteWriter out, List<Integer> numbers) {
        out.putVarint(numbers.size()).putEach(numbers, out::putInt);
    }

    private static List<Integer> getInts(ByteReader in) {
        return in.getList(in.getCount(Integer.BYTES), in::getInt);
    }
}
