package io.elastickv.embedded.internal.simulation.process;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MICRO;
import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;

import io.elastickv.embedded.internal.transport.PeerAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** Connects the channels of simulated processes, and can separate their hosts. */
public final class VirtualNetwork {
    /** The kinds of frames. */
    public enum Traffic {
        RPC,
        RAFT,
        BULK
    }

    /** Replaces this network's delivery of frames between processes. May reorder the frames. */
    public interface Carrier {
        /** Returns false if there is no room for the frame. */
        boolean carry(SimulatedProcess from, SimulatedProcess to, Traffic traffic, int bytes, Runnable delivery);
    }

    final @Nullable Carrier carrier;
    final VirtualThreads threads;
    final Map<PeerAddress, SimulatedChannel> listening = new LinkedHashMap<>();

    private final SplittableRandom random;
    private final Map<String, Integer> sides = new HashMap<>();
    private final Set<List<String>> cuts = new HashSet<>();
    private boolean hasOutliers = true;
    private int partitions;
    long frames;
    private long fixedDelayNanos;

    public VirtualNetwork(VirtualThreads threads, SplittableRandom random) {
        this(threads, random, null);
    }

    public VirtualNetwork(VirtualThreads threads, SplittableRandom random, @Nullable Carrier carrier) {
        this.carrier = carrier;
        this.threads = threads;
        this.random = random;
    }

    /** Returns how many frames have been sent. */
    public long frames() {
        return frames;
    }

    /** Cuts these hosts off from all other hosts. */
    public void isolate(Collection<String> hosts) {
        partitions++;
        hosts.forEach(host -> sides.put(host, partitions));
    }

    /** Separates two hosts, which both still reach the other hosts. */
    public void cut(String one, String other) {
        cuts.add(List.of(one, other));
        cuts.add(List.of(other, one));
    }

    /** Drops the frames in one direction only. */
    public void cutOneWay(String from, String to) {
        cuts.add(List.of(from, to));
    }

    public void heal() {
        cuts.clear();
        sides.clear();
    }

    boolean connects(PeerAddress from, PeerAddress to) {
        return Objects.equals(sides.get(from.host()), sides.get(to.host()))
                && (cuts.isEmpty() || !cuts.contains(List.of(from.host(), to.host())));
    }

    /** Replaces the random delays of frames with a fixed delay. */
    public void fixDelay(long nanos) {
        fixedDelayNanos = nanos;
    }

    /** Removes the rare long delays of threads, disks and uploads, which would dominate a high percentile. */
    public void removeOutliers() {
        hasOutliers = false;
    }

    public boolean hasOutliers() {
        return hasOutliers;
    }

    long delayNanos() {
        if (fixedDelayNanos > 0) {
            return fixedDelayNanos;
        }
        return 50 * MICRO + random.nextLong(random.nextInt(100) == 0 ? 40 * MILLI : MILLI);
    }
}
