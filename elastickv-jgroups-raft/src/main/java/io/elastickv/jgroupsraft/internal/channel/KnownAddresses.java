package io.elastickv.jgroupsraft.internal.channel;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jgroups.PhysicalAddress;

/**
 * The addresses of current and past members. After a network partition, the nodes search for each other at these
 * addresses, because the seed list may be incomplete. Thread-safe.
 *
 * <p>A search for members contacts every address that was heard from in the last minute. The addresses that have been
 * silent for longer take turns, one per search, because most past members never return.
 */
final class KnownAddresses {
    static final long RECENT_NANOS = TimeUnit.MINUTES.toNanos(1);
    static final long FORGET_NANOS = TimeUnit.DAYS.toNanos(1);

    private static final int MAX_ADDRESSES = 256;

    /** The time at which each address was last heard from, oldest first. */
    private final Map<PhysicalAddress, Long> heardNanos = new LinkedHashMap<>();

    private int searches;

    synchronized void heardFrom(PhysicalAddress address, long nowNanos) {
        heardNanos.remove(address);
        heardNanos.put(address, nowNanos);
        if (heardNanos.size() > MAX_ADDRESSES) {
            heardNanos.remove(heardNanos.keySet().iterator().next());
        }
    }

    synchronized boolean contains(PhysicalAddress address) {
        return heardNanos.containsKey(address);
    }

    /** Returns the addresses that the next search should ask. */
    synchronized List<PhysicalAddress> nextToAsk(long nowNanos) {
        heardNanos.values().removeIf(heard -> nowNanos - heard > FORGET_NANOS);
        List<PhysicalAddress> toAsk = new ArrayList<>();
        List<PhysicalAddress> silent = new ArrayList<>();
        heardNanos.forEach((address, heard) -> (nowNanos - heard > RECENT_NANOS ? silent : toAsk).add(address));
        if (!silent.isEmpty()) {
            toAsk.add(silent.get(Math.floorMod(searches++, silent.size())));
        }
        return toAsk;
    }
}
