package io.elastickv.embedded.internal.transport;

import io.elastickv.embedded.internal.shared.Uninterruptibly;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The failure detector of a node, which also times out RPCs. It runs on one thread.
 *
 * <p>A peer is reachable if data has arrived from the peer within the timeout. A peer is pinged only after one ping
 * interval without traffic, so busy connections need no pings. In a large cluster, the {@link WatchRing} exempts most
 * idle peers from both rules. A peer becomes unreachable without waiting for the timeout in two cases:
 *
 * <ul>
 *   <li>The peer's machine refuses connections.
 *   <li>The peer announces its shutdown with a GOODBYE message.
 * </ul>
 *
 * <p>The intervals and timeouts grow while this node or the peer is short of processor time (ADR 0110).
 *
 * <p>Reachability does not depend on JGroups' view (its member list). After a network partition heals, the two sides
 * can already communicate before JGroups has merged their views.
 */
public final class LinkMonitor {
    private static final Logger log = LoggerFactory.getLogger(LinkMonitor.class);

    /** The minimum sleep time, and therefore the maximum time by which an RPC's timeout is delayed. */
    private static final long MIN_SLEEP_NANOS = 4_000_000;

    /**
     * How long a peer may be silent before the connection to it is replaced, as a multiple of the failure detector's
     * timeout. The old connection could take minutes to recover, because TCP retransmits at ever longer intervals.
     */
    private static final int RECONNECT_AFTER_TIMEOUTS = 3;

    private static final long FORGET_AFTER_NANOS = 60_000_000_000L;

    /**
     * The number of bytes queued for one peer that indicates a saturated network. The value is more than an event loop
     * queues for a peer in a single iteration.
     */
    private static final long BACKLOG_BYTES = 256 << 10;

    private final LinkContext context;
    private final LinkTable links;
    private final ChannelListener listener;
    private final Wires wires;
    final WatchRing ring;
    private final Thread thread;
    private final ConcurrentLinkedQueue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final Map<String, Peer> peers = new HashMap<>();

    private volatile long nextWakeNanos;
    private volatile boolean woken;
    private volatile boolean alarmed;
    private volatile boolean stopped;
    private long lastTickNanos;
    private long lastPingNanos;
    private final AtomicLong saturatedNanos = new AtomicLong();

    /** The state of the peer with a given node name, as it was last reported to the {@link ChannelListener}. */
    private static final class Peer {
        Link link;
        long incarnation;
        boolean reachable;

        Peer(Link link) {
            this.link = link;
        }
    }

    LinkMonitor(LinkContext context, LinkTable links, ChannelListener listener, Wires wires, WatchRing ring) {
        this.ring = ring;
        this.wires = wires;
        this.context = context;
        this.links = links;
        this.listener = listener;
        this.thread = context.thread("monitor", this::run);
    }

    void start() {
        lastTickNanos = context.nanos();
        lastPingNanos = lastTickNanos - ring.pingNanos();
        thread.start();
    }

    void stop() {
        stopped = true;
        LockSupport.unpark(thread);
        if (Thread.currentThread() != thread) {
            Uninterruptibly.join(thread, 2_000);
        }
        runTasks();
    }

    public void wake() {
        if (!woken) {
            woken = true;
            LockSupport.unpark(thread);
        }
    }

    /** Runs the task on the monitor's thread, or on the calling thread if the monitor has stopped. */
    void execute(Runnable task) {
        tasks.add(task);
        wake();
        if (stopped && !thread.isAlive()) {
            runTasks();
        }
    }

    /** Handles another node's report that a peer has missed a ping. */
    void onAlarm() {
        if (ring.onAlarm(context.nanos())) {
            alarmed = true;
            wake();
        }
    }

    /** Ensures that the monitor wakes up in time for a new RPC with the given deadline. */
    public void watch(long deadlineNanos) {
        if (deadlineNanos < nextWakeNanos) {
            wake();
        }
    }

    private void run() {
        while (!stopped) {
            woken = false;
            try {
                runTasks();
                tick(context.nanos());
            } catch (RuntimeException | Error e) {
                log.error(
                        "{}: a check of the failure detector threw an exception; the failure detector continues",
                        context.nodeName(),
                        e);
            }
            long sleep = nextWakeNanos - context.nanos();
            if (!woken && !stopped && sleep > 0) {
                LockSupport.parkNanos(this, sleep);
            }
        }
    }

    private void runTasks() {
        Runnable task;
        while ((task = tasks.poll()) != null) {
            task.run();
        }
    }

    /**
     * Returns the total time during which the network was saturated, so that outgoing messages piled up for reachable
     * peers. The time is estimated by sampling. May be called on any thread.
     */
    long saturatedNanos() {
        return saturatedNanos.get();
    }

    /**
     * Returns whether the network is saturated, judging by the backlogs of outgoing messages. If several peers are
     * reachable, at least two peers must have a backlog. A backlog for only one peer may just mean that this peer is
     * slow.
     */
    private boolean hasBacklog() {
        int reachable = 0;
        int backlogged = 0;
        for (Link link : links.all()) {
            if (link.reachable) {
                reachable++;
                backlogged += link.outbox.waitingBytes() >= BACKLOG_BYTES ? 1 : 0;
            }
        }
        return backlogged >= (reachable == 1 ? 1 : 2);
    }

    private void tick(long now) {
        long pingNanos = ring.pingNanos();
        if (hasBacklog()) {
            saturatedNanos.addAndGet(Math.min(pingNanos, now - lastTickNanos));
        }
        long late = now - lastTickNanos - 2 * pingNanos;
        lastTickNanos = now;
        // Move nextWakeNanos into the future before looking for the earliest RPC deadline. The loop below can miss an
        // RPC that starts in the meantime. For such an RPC, watch() wakes this thread only if the deadline is before
        // nextWakeNanos, which would not be the case if the field still held a past time.
        nextWakeNanos = now + pingNanos;
        boolean ping = now - lastPingNanos >= pingNanos;
        boolean raisesAlarm = ping && ring.raisesAlarm(this::contactOf, now);
        if (ping || alarmed) {
            alarmed = false;
            ping = true;
            lastPingNanos = now;
        }
        long wake = lastPingNanos + pingNanos;
        for (Link link : links.all()) {
            long heard = link.heardNanos;
            if (late > 0 && heard > 0) {
                // This process was paused, for example by garbage collection. Move the time of the peer's last frame
                // forward by the length of the pause, so that the pause does not count as silence of the peer.
                link.heardNanos = heard + late;
                link.contact.skip(late);
            }
            long deadline = link.contact.silentSince(link.heardNanos, now) + ring.timeoutNanos(link.contact, heard);
            if (link.reachable && !link.self && heard >= 0 && deadline >= now) {
                wake = Math.min(wake, deadline + 1);
            }
            link.expireCalls(now);
            wake = Math.min(wake, link.pending.earliestDeadlineNanos());
            if (ping && !link.self) {
                keepAlive(link, raisesAlarm && link.reachable, now);
                wires.keep(link, now);
            }
        }
        updateReachability(now);
        nextWakeNanos = Math.max(wake, now + MIN_SLEEP_NANOS);
    }

    private WatchRing.@Nullable Contact contactOf(String peer) {
        Link link = links.named(peer);
        return link == null ? null : link.contact;
    }

    private void keepAlive(Link link, boolean sendsAlarm, long now) {
        long heard = link.heardNanos;
        boolean due = ring.needsPing(link.reachable ? link.name : null, link.contact, heard, link.lastSendNanos, now);
        long silence = now - Math.max(link.contact.silentSince(heard, now), link.createdNanos);
        boolean wanted = link.seed || link.learned || link.discovered || (link.inView && !link.storageless);
        // A client pings the members itself, unless its links rest.
        if (wanted || sendsAlarm || (link.reachable && ring.isAllowed())) {
            if (due || sendsAlarm || heard < 0) {
                link.outbox.addStamp(Frames.PING, sendsAlarm ? Frames.ALARM_STAMP : now);
                link.signal();
            }
        } else if (silence > FORGET_AFTER_NANOS && !link.inView) {
            log.debug("{}: forgets {}, silent for {} s", context.nodeName(), link, silence / 1_000_000_000L);
            links.remove(link);
            link.disconnect();
            context.tcp().forget(link.address);
            return;
        }
        long reconnectAfterNanos = RECONNECT_AFTER_TIMEOUTS * ring.timeoutNanos(link.contact, heard);
        if (silence > reconnectAfterNanos && now - link.reconnectedNanos > reconnectAfterNanos) {
            link.reconnectedNanos = now;
            link.abandonPending();
            link.disconnect();
        }
    }

    private void updateReachability(long now) {
        for (Map.Entry<String, Link> entry : links.names()) {
            String name = entry.getKey();
            Link link = entry.getValue();
            if (link.self) {
                continue;
            }
            long incarnation = link.incarnation;
            long heard = link.heardNanos;
            boolean reachable = !link.contact.isLost()
                    && heard >= 0
                    && now - link.contact.silentSince(heard, now) <= ring.timeoutNanos(link.contact, heard);
            link.reachable = reachable;
            Peer peer = peers.computeIfAbsent(name, n -> new Peer(link));
            if (peer.reachable && (!reachable || peer.link != link || peer.incarnation != incarnation)) {
                peer.reachable = false;
                if (peer.link != link) {
                    peer.link.reachable = false;
                }
                ring.remove(name, now);
                notifyListener(name, false, reachable ? "restarted or moved" : "silent");
                if (!reachable) {
                    link.contact.lose();
                    link.abandonPending();
                    if (link.isSending()) {
                        // The sender thread is blocked in a write to the silent peer. Close the connection to end the
                        // write. As long as the write is blocked, JGroups would not accept a new connection from the
                        // peer.
                        link.disconnect();
                    }
                }
            }
            if (!peer.reachable && reachable) {
                peer.reachable = true;
                ring.add(name, !link.storageless);
                notifyListener(name, true, "heard");
            }
            peer.link = link;
            peer.incarnation = incarnation;
        }
        for (Iterator<Map.Entry<String, Peer>> it = peers.entrySet().iterator(); it.hasNext(); ) {
            Map.Entry<String, Peer> entry = it.next();
            if (links.named(entry.getKey()) == null) {
                it.remove();
                if (entry.getValue().reachable) {
                    ring.remove(entry.getKey(), now);
                    notifyListener(entry.getKey(), false, "gone");
                }
            }
        }
    }

    private void notifyListener(String name, boolean reachable, String why) {
        log.debug("{}: {} is {} ({})", context.nodeName(), name, reachable ? "reachable" : "unreachable", why);
        try {
            listener.peerReachable(name, reachable);
        } catch (RuntimeException e) {
            context.stats().callbackFailures.increment();
            log.warn(
                    "{}: the listener threw an exception when the reachability of {} changed",
                    context.nodeName(),
                    name,
                    e);
        }
    }
}
