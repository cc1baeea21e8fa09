package io.elastickv.embedded.internal.transport;

import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.common.Slowdown;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decides which peers the failure detector watches, so that the number of pings does not grow with the cluster (ADR
 * 0100).
 *
 * <p>The reachable nodes form a ring in the order of their names. A node watches the next nodes on the ring (its
 * neighbors), and the peers that owe it an answer. The other links <em>rest</em>: they carry no pings, and their
 * silence does not count. Whichever nodes fail, one of them is the neighbor of a survivor. That survivor raises an
 * <em>alarm</em> after one missed ping, and every node then watches all its peers for a while.
 *
 * <p>Only the failure detector's thread may call the methods, unless a method says otherwise.
 */
public final class WatchRing {
    /** The number of data nodes that are the neighbors of a node. */
    private static final int NEIGHBORS = 2;
    /** A cluster with fewer data nodes would save no pings. */
    private static final int LARGE = 6;
    /** A resting link is tested after this many timeouts of silence, because a single link can break too. */
    private static final int LONGEST_REST_TIMEOUTS = 5;

    /** A busy link needs no pings, so a peer that has recovered may never send its new slowdown. */
    private static final long SLOWDOWN_LASTS_NANOS = 10_000_000_000L;

    /** The state of one link. */
    public static final class Contact {
        private volatile boolean asked;
        private volatile boolean pinged;
        private volatile boolean lost;
        private volatile double slowdown = 1;
        private volatile long slowdownNanos;
        private boolean rests;
        private long restedNanos = Long.MIN_VALUE;

        /** Records that a message is sent which the peer may answer. May be called on any thread. */
        public void ask() {
            if (!asked) {
                asked = true;
            }
        }

        /** Records that a frame has arrived. May be called on any thread. */
        public void hear() {
            if (asked || pinged || lost) {
                asked = false;
                pinged = false;
                lost = false;
            }
        }

        /** Keeps the peer unreachable until its next frame, even if the timeout grows in the meantime. */
        void lose() {
            lost = true;
        }

        boolean isLost() {
            return lost;
        }

        /** Returns the time from which the peer's silence counts, given the time of the peer's last frame. */
        public long silentSince(long heardNanos, long now) {
            return rests ? now : Math.max(heardNanos, restedNanos);
        }

        /** Keeps a pause of the local process from counting as silence. */
        public void skip(long pausedNanos) {
            restedNanos += pausedNanos;
        }
    }

    private final ChannelConfig config;
    private final OncePerInterval alarms;
    /** The reachable peers, and whether each stores data. */
    private final NavigableMap<String, Boolean> peers = new TreeMap<>();

    private final Set<String> neighbors = new HashSet<>();

    private volatile boolean large;
    private volatile long watchesAllUntilNanos;
    private boolean missesNeighbor;

    public WatchRing(ChannelConfig config) {
        this.config = config;
        this.alarms = new OncePerInterval(Duration.ofMillis(config.timeouts().unreachableAfterMillis()));
    }

    /** Returns the current interval of pings. Thread-safe. */
    public long pingNanos() {
        return config.slowdown().stretch(config.timeouts().pingIntervalMillis() * 1_000_000L);
    }

    private long timeoutNanos() {
        return config.slowdown().stretch(config.timeouts().unreachableAfterMillis() * 1_000_000L);
    }

    /** Records the {@link Slowdown#factor} in a peer's answer to a ping. May be called on any thread. */
    public void reportSlowdown(Contact contact, double factor, long now) {
        contact.slowdownNanos = now;
        contact.slowdown = factor;
        config.slowdown().recordPeer(factor);
    }

    /**
     * Returns for how long a peer may be silent, which depends on the slower one of the two nodes (ADR 0110).
     *
     * @param heardNanos when the peer's last frame arrived
     */
    public long timeoutNanos(Contact contact, long heardNanos) {
        double factor = heardNanos - contact.slowdownNanos < SLOWDOWN_LASTS_NANOS ? contact.slowdown : 1;
        return Math.max(timeoutNanos(), (long) (factor * 1e6 * config.timeouts().unreachableAfterMillis()));
    }

    /** Returns whether other nodes may let their links rest. They may reach more nodes than this one. Thread-safe. */
    boolean isAllowed() {
        return config.linksMayRest().getAsBoolean();
    }

    /** Returns whether links may rest. May be called on any thread. */
    boolean isActive() {
        return large && isAllowed();
    }

    /** Adds a peer that has become reachable. */
    public void add(String peer, boolean storesData) {
        peers.put(peer, storesData);
        arrange();
    }

    /** Removes a peer that has become unreachable. */
    public void remove(String peer, long now) {
        if (Boolean.TRUE.equals(peers.remove(peer))) {
            missesNeighbor |= neighbors.contains(peer);
            onAlarm(now); // The lost node no longer watches its own neighbors.
        }
        arrange();
    }

    private void arrange() {
        large = Collections.frequency(peers.values(), true) + (config.storageless() ? 0 : 1) >= LARGE;
        neighbors.clear();
        if (large) {
            addNeighbors();
        }
    }

    /** Nodes without data are watched but not counted, because they are not connected to each other. */
    private void addNeighbors() {
        String name = config.nodeName();
        int found = 0;
        while (found < NEIGHBORS) {
            Map.Entry<String, Boolean> next = Objects.requireNonNullElse(peers.higherEntry(name), peers.firstEntry());
            name = next.getKey();
            neighbors.add(name);
            found += next.getValue() ? 1 : 0;
        }
    }

    /** Ends the rest of all links, and returns whether they must be checked at once. May be called on any thread. */
    public boolean onAlarm(long now) {
        boolean wasCalm = now >= watchesAllUntilNanos;
        watchesAllUntilNanos = now + 2 * timeoutNanos();
        return wasCalm && isActive();
    }

    /**
     * Returns whether this node must send an alarm to all its peers. Must be called once per ping interval, before the
     * links are checked.
     */
    public boolean raisesAlarm(Function<String, @Nullable Contact> contacts, long now) {
        for (String neighbor : neighbors) {
            Contact contact = contacts.apply(neighbor);
            missesNeighbor |= contact != null && contact.pinged;
        }
        boolean raises = missesNeighbor && alarms.tryAcquire(now);
        missesNeighbor = false;
        if (raises) {
            onAlarm(now);
        }
        return raises;
    }

    /**
     * Checks a link, and returns whether to ping the peer. Must be called once per ping interval.
     *
     * @param peer the peer's name, or null if the peer is unreachable
     * @param heardNanos when the last frame arrived
     * @param sentNanos when the last frame was sent
     */
    public boolean needsPing(@Nullable String peer, Contact contact, long heardNanos, long sentNanos, long now) {
        boolean watchesAll = now < watchesAllUntilNanos;
        boolean isNeighbor = neighbors.contains(peer);
        boolean rested = contact.rests;
        contact.rests = peer != null
                && isActive()
                && !(watchesAll || isNeighbor || contact.asked || contact.pinged)
                && now - heardNanos < LONGEST_REST_TIMEOUTS * timeoutNanos();
        if (contact.rests) {
            return false;
        }
        if (rested && peer != null) {
            contact.restedNanos = now;
            if (!watchesAll && contact.asked) {
                return false; // The answer is probably on its way.
            }
        }
        if (watchesAll) {
            // An alarm comes about two intervals after the failed node's last frame.
            contact.restedNanos = Math.min(contact.restedNanos, now - 2 * pingNanos());
        }
        // A ping that is only just not due would delay the alarm by a whole interval.
        boolean due = now - Math.min(heardNanos, sentNanos) >= (isNeighbor ? pingNanos() * 3 / 4 : pingNanos());
        if (due) {
            contact.pinged = true;
        }
        return due;
    }
}
