package io.elastickv.benchmarks;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.embedded.Tls;
import java.io.IOException;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** What TLS between the nodes costs. Calls go to any node, so that most of them cross the network as well. */
record TlsRun(Turns turns, int keyCount, int valueBytes, int outstanding) {
    /** Returns how many operations failed. */
    long run(BenchmarkCluster.Settings settings, Path directory) throws IOException, InterruptedException {
        Bytes[] keys = Workload.keys(keyCount);
        Bytes value = Workload.value(0, valueBytes);
        try (BenchmarkCluster plain = BenchmarkCluster.start(settings, directory.resolve("plain"));
                BenchmarkCluster tls = BenchmarkCluster.start(
                        settings.with(Tls.sharedSecret(UUID.randomUUID().toString())), directory.resolve("tls"))) {
            Call put = (store, key) -> store.put(key, value);
            Call get = AsyncKeyValueStore::get;
            turns.compare("puts with TLS and without", () -> load(tls, keys, put), () -> load(plain, keys, put));
            turns.compare("gets with TLS and without", () -> load(tls, keys, get), () -> load(plain, keys, get));
        }
        return turns.failed();
    }

    private interface Call {
        CompletableFuture<?> start(AsyncKeyValueStore store, Bytes key);
    }

    private ClosedLoop load(BenchmarkCluster cluster, Bytes[] keys, Call call) {
        return new ClosedLoop(
                index -> call.start(
                        cluster.store((int) (index % cluster.size())),
                        keys[Math.floorMod(Workload.mix(index), keys.length)]),
                outstanding,
                Long.MAX_VALUE);
    }
}
