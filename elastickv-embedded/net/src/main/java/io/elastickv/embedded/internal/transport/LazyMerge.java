package io.elastickv.embedded.internal.transport;

import io.elastickv.embedded.internal.common.Slowdown;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jgroups.Address;
import org.jgroups.PhysicalAddress;
import org.jgroups.View;
import org.jgroups.ViewId;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.MERGE3;
import org.jgroups.protocols.PingData;
import org.jspecify.annotations.Nullable;

/**
 * A variant of JGroups' MERGE3 protocol that searches less often for other membership views. MERGE3 reunites the
 * separate views that exist after a network partition.
 *
 * <p>MERGE3 periodically searches for nodes that have a different JGroups view (member list). In each search, every
 * node sends its membership information to every other node. In a large cluster, one search per second would cause most
 * of an idle node's work. This class therefore skips most searches, unless there is evidence that another view exists.
 */
final class LazyMerge extends MERGE3 {

    /**
     * Most periodic searches for other JGroups views (member lists) are skipped. After a sign that another view exists,
     * this many searches in a row run without being skipped.
     *
     * <p>One search may not be enough to merge the JGroups views (member lists) of separated nodes. In a search, each
     * node reports its view to the other nodes. A coordinating node evaluates these reports periodically. It can merge
     * the views only if all affected nodes have reported within the same period.
     */
    private static final int SEARCHES = 3;

    /**
     * While there is no sign that other nodes have a different JGroups view (member list), only one in {@code ONE_IN}
     * scheduled searches for other views runs.
     */
    private static final int ONE_IN = 60;

    private final BooleanSupplier viewIsComplete;
    private final Slowdown slowdown;
    private final AtomicInteger turnsSinceSign = new AtomicInteger();
    private final AtomicInteger turns = new AtomicInteger();

    /** The members that have received this node's view in the current turn. */
    private final Set<Address> informed = ConcurrentHashMap.newKeySet();

    /** Creates the protocol. {@code viewIsComplete} returns whether every reachable node is in this node's view. */
    LazyMerge(BooleanSupplier viewIsComplete, Slowdown slowdown) {
        this.slowdown = slowdown;
        this.viewIsComplete = viewIsComplete;
        setId(ClassConfigurator.getProtocolId(MERGE3.class));
    }

    @Override
    public String getName() {
        return "MERGE3";
    }

    /** Restarts the periodic search. JGroups calls this method for each new view. */
    @Override
    protected synchronized void startInfoSender() {
        stopInfoSender();
        turnsSinceSign.set(0);
        info_sender_future = timer.scheduleWithDynamicInterval(
                new InfoSender() {
                    @Override
                    public void run() {
                        if (takesTurn()) {
                            super.run();
                        }
                    }
                },
                false);
    }

    boolean takesTurn() {
        informed.clear();
        if (turns.incrementAndGet() % Math.round(slowdown.factor()) != 0) {
            return false;
        }
        if (!viewIsComplete.getAsBoolean()) {
            turnsSinceSign.set(0);
        }
        int turn = turnsSinceSign.incrementAndGet();
        return turn <= SEARCHES || turn % ONE_IN == 0;
    }

    /**
     * Sends this node's view to a member that a search has found. Each answer to a search lists all members, so JGroups
     * would send the view to each member as many times as there are members.
     */
    @Override
    protected void sendInfoMessage(@Nullable PingData member) {
        if (member != null && member.getPhysicalAddr() != null && informed.add(member.getAddress())) {
            super.sendInfoMessage(member);
        }
    }

    @Override
    protected void addInfo(Address sender, ViewId viewId, String name, PhysicalAddress address) {
        super.addInfo(sender, viewId, name, address);
        View own = view;
        if (own == null || !own.getViewId().equals(viewId)) {
            turnsSinceSign.set(0);
        }
    }
}
