package io.elastickv.embedded.internal.lifecycle.shipping;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.raft.ShippingGate.Offer;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/** The offers that wait for the shipping thread. Thread-safe. */
final class Offers {
    /** Offers beyond this size are dropped, and their entries are read from the leaders' logs instead. */
    private static final long MAX_BYTES = 2 << 20;

    /**
     * The offers in the order of their arrival.
     *
     * @param nodes the nodes that have sent them
     * @param wantsCut whether there is work that the offers do not describe
     */
    record Taken(List<Offer> offers, Set<String> nodes, boolean wantsCut) {}

    private final Environment environment;
    private List<Offer> offers = new ArrayList<>();
    private Set<String> nodes = new TreeSet<>();
    private boolean wantsCut;
    private long bytes;
    private CompletableFuture<Boolean> arrival = new CompletableFuture<>();

    Offers(Environment environment) {
        this.environment = environment;
    }

    void add(String node, Offer offer) {
        // The shipping thread is woken outside the lock, which that thread needs next.
        store(node, offer).complete(true);
    }

    private synchronized CompletableFuture<Boolean> store(String node, Offer offer) {
        for (byte[] command : offer.commands()) {
            bytes += command.length + LogEntry.OVERHEAD_BYTES;
        }
        if (offer.commands().isEmpty() || bytes > MAX_BYTES) {
            wantsCut = true;
        } else {
            offers.add(offer);
            nodes.add(node);
        }
        return arrival;
    }

    synchronized void requestCut() {
        wantsCut = true;
        arrival.complete(true);
    }

    /** Waits for work for a limited time, and takes all of it. */
    Taken take(long nanos) {
        CompletableFuture<Boolean> awaited;
        synchronized (this) {
            awaited = arrival;
        }
        if (nanos > 0 && !awaited.isDone()) {
            environment.await(awaited, nanos);
        }
        synchronized (this) {
            Taken taken = new Taken(offers, nodes, wantsCut);
            offers = new ArrayList<>();
            nodes = new TreeSet<>();
            wantsCut = false;
            bytes = 0;
            arrival = new CompletableFuture<>();
            return taken;
        }
    }
}
