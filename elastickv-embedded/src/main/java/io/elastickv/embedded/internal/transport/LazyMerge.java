package io.elastickv.embedded.internal.transport;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jgroups.Address;
import org.jgroups.PhysicalAddress;
import org.jgroups.View;
import org.jgroups.ViewId;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.MERGE3;

/**
 * A variant of JGroups' MERGE3 protocol, which reunites the separate membership views that exist after a network
 * partition. To find other views, every node periodically sends its membership information to every other node. Doing
 * so every second would be most of the work of an idle node in a large cluster. This variant therefore skips most of
 * these searches unless there is evidence that another view exists.
 */
final class LazyMerge extends MERGE3 {

    /**
     * After each sign that some nodes have a different JGroups membership view, this many of the periodic searches for
     * other views run without being skipped. One search may not be enough, because the node that coordinates the merge
     * of the views must hear from all of them between two of its periodic checks.
     */
    private static final int SEARCHES = 3;

    /** Without a sign of another view, only one in this many scheduled searches runs. */
    private static final int ONE_IN = 60;

    private final BooleanSupplier viewIsComplete;
    private final AtomicInteger turnsSinceSign = new AtomicInteger();

    /** Creates the protocol. {@code viewIsComplete} returns whether every reachable node is in this node's view. */
    LazyMerge(BooleanSupplier viewIsComplete) {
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
        if (!viewIsComplete.getAsBoolean()) {
            turnsSinceSign.set(0);
        }
        int turn = turnsSinceSign.incrementAndGet();
        return turn <= SEARCHES || turn % ONE_IN == 0;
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
