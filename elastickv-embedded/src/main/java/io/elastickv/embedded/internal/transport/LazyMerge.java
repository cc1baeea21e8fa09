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
 * MERGE3 that looks for other views only when there is a sign of one. Each search has every node tell every other one
 * of all that it knows; once a second that was the largest part of what an idle node of a larger cluster did.
 */
final class LazyMerge extends MERGE3 {

    /** So many searches follow each sign: whoever leads the merge must have heard all sides at the same time. */
    private static final int SEARCHES = 3;

    /** One in so many turns is taken without a sign. */
    private static final int ONE_IN = 60;

    private final BooleanSupplier viewIsComplete;
    private final AtomicInteger turnsSinceSign = new AtomicInteger();

    /** {@code viewIsComplete} says whether every node that is reachable is in this node's view. */
    LazyMerge(BooleanSupplier viewIsComplete) {
        this.viewIsComplete = viewIsComplete;
        setId(ClassConfigurator.getProtocolId(MERGE3.class));
    }

    @Override
    public String getName() {
        return "MERGE3";
    }

    /** Called with each new view. */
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
