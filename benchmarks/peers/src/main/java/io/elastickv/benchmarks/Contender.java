package io.elastickv.benchmarks;

import java.util.concurrent.CompletableFuture;

/** A store with three nodes in this process, each with a copy of everything. It ends with the process. */
interface Contender {

    /** Writes through node 0, 1 or 2; fails unless the write is acknowledged. */
    CompletableFuture<?> put(int node, byte[] key, byte[] value);

    /** Reads a key that was written. */
    CompletableFuture<byte[]> get(int node, byte[] key);
}
