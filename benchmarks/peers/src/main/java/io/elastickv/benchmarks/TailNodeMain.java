package io.elastickv.benchmarks;

import com.alipay.sofa.jraft.rhea.client.DefaultRheaKVStore;
import com.alipay.sofa.jraft.rhea.util.Constants;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.map.IMap;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.benchmarks.cluster.ChildJvm;
import io.elastickv.benchmarks.cluster.SingleNode;
import io.elastickv.benchmarks.measure.ClosedLoop;
import io.elastickv.benchmarks.measure.OpenLoop;
import io.elastickv.benchmarks.measure.Workload;
import io.elastickv.samples.LocalCluster;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import org.HdrHistogram.Histogram;

/** An application that embeds one node of a store, and writes through that node on behalf of {@link TailCommand}. */
record TailNodeMain(BiFunction<Bytes, Bytes, CompletableFuture<?>> store, int keys, AtomicLong failed) {
    static final int VALUE_BYTES = 1_000;
    static final int NODES = 3;

    private static final int IN_FLIGHT = 64 / NODES;
    private static final Bytes VALUE = Workload.value(0, VALUE_BYTES);

    /** Runs the node. The arguments are the store, the member and the number of keys. */
    public static void main(String[] args) {
        ChildJvm.serve(() -> new TailNodeMain(
                start(PeersMain.Store.valueOf(args[0]), LocalCluster.Member.parse(args[1])),
                Integer.parseInt(args[2]),
                new AtomicLong())::execute);
    }

    private static BiFunction<Bytes, Bytes, CompletableFuture<?>> start(
            PeersMain.Store store, LocalCluster.Member member) throws InterruptedException {
        if (store == PeersMain.Store.RHEAKV) {
            DefaultRheaKVStore rhea = RheaKvContender.start(
                    String.join(",", member.contacts()), RheaKvContender.engine(member.port(), member.directory()));
            rhea.getPlacementDriverClient()
                    .getLeader(Constants.DEFAULT_REGION_ID, true, EmbeddedStore.WAIT_TIMEOUT.toMillis());
            return (key, value) ->
                    rhea.put(key.toByteArray(), value.toByteArray()).thenAccept(RheaKvContender::checkAcknowledged);
        } else if (store == PeersMain.Store.HAZELCAST) {
            List<Integer> ports = member.contacts().stream()
                    .map(address -> Integer.valueOf(address.substring(address.indexOf(':') + 1)))
                    .toList();
            HazelcastInstance instance =
                    Hazelcast.newHazelcastInstance(HazelcastContender.config(member.port(), ports, false));
            SingleNode.await(
                    "Hazelcast's members to find one another",
                    () -> instance.getCluster().getMembers().size() == NODES);
            IMap<byte[], byte[]> map = instance.getMap("values");
            return (key, value) ->
                    map.setAsync(key.toByteArray(), value.toByteArray()).toCompletableFuture();
        }
        ElastickvNode node = member.builder().closeOnShutdown(false).start();
        node.awaitReady(EmbeddedStore.WAIT_TIMEOUT);
        return node.asyncStore()::put;
    }

    private Object execute(String[] request) throws InterruptedException {
        return switch (request[0]) {
            case "fill" -> fill(Integer.parseInt(request[1]));
            case "saturate" -> saturate(Long.parseLong(request[1]));
            case "schedule" ->
                schedule(Double.parseDouble(request[1]), Long.parseLong(request[2]), Long.parseLong(request[3]));
            case "failed" -> failed.get();
            default -> "ready";
        };
    }

    /** Writes this node's share of the keys, and returns their number. */
    private int fill(int share) throws InterruptedException {
        failed.addAndGet(ClosedLoop.complete(
                keys / NODES, IN_FLIGHT, index -> store.apply(Workload.key(index * NODES + share), VALUE)));
        return keys / NODES;
    }

    private CompletableFuture<?> put() {
        return store.apply(Workload.key(ThreadLocalRandom.current().nextInt(keys)), VALUE);
    }

    /** Returns the puts per second of a closed loop. */
    private double saturate(long millis) throws InterruptedException {
        ClosedLoop loop = new ClosedLoop(index -> put(), IN_FLIGHT);
        Thread.sleep(millis);
        long succeeded = loop.succeeded();
        failed.addAndGet(loop.stopAndCountFailed());
        return 1e3 * (double) succeeded / (double) millis;
    }

    /** Returns the encoded histogram of the latencies, in microseconds, of puts at a fixed rate. */
    private String schedule(double perSecond, long settlingMillis, long millis) throws InterruptedException {
        OpenLoop loop = new OpenLoop(index -> put(), perSecond);
        Thread.sleep(settlingMillis);
        loop.takeLatencyMicros();
        Thread.sleep(millis);
        failed.addAndGet(loop.stopAndCountFailed());
        Histogram micros = loop.takeLatencyMicros();
        ByteBuffer bytes = ByteBuffer.allocate(micros.getNeededByteBufferCapacity());
        int length = micros.encodeIntoByteBuffer(bytes);
        return Base64.getEncoder().encodeToString(Arrays.copyOf(bytes.array(), length));
    }
}
