package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.lifecycle.membership.Membership;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops a storage-less node whose cluster has ended. The successor has another ID, so only a new node can use it.
 * Thread-safe.
 */
public final class EndWatch {

    private static final Logger LOG = LoggerFactory.getLogger(EndWatch.class);
    private static final long CHECK_MILLIS = 2_000;

    private EndWatch() {}

    /** Starts to read the record whenever the node reaches no member. Does nothing on other kinds of nodes. */
    public static void begin(NodeContext context, Membership membership, Consumer<String> fail) {
        MeetingStore place = context.config().deployment().meetingPlace();
        if (place == null || !context.config().storageless()) {
            return;
        }
        RecordStore records = RecordStore.standalone(context.config().environment(), place);
        AtomicBoolean reading = new AtomicBoolean();
        OncePerInterval warnings = new OncePerInterval(Duration.ofMinutes(1));
        context.threads().every(CHECK_MILLIS, () -> {
            ClusterLayout layout = membership.layout();
            if (layout == null
                    || layout.members().stream().map(Member::name).anyMatch(context.peers()::isUp)
                    || reading.getAndSet(true)) {
                return;
            }
            context.threads().callbacks().execute(() -> {
                try {
                    if (records.read().former.contains(layout.clusterIdText())) {
                        fail.accept("the cluster " + layout.clusterIdText()
                                + " has ended, and its successor continues from the meeting place."
                                + " Restart this instance");
                    }
                } catch (IOException e) {
                    if (warnings.tryAcquire(context.config().environment().nanoTime())) {
                        LOG.warn("The meeting place cannot tell whether the cluster has ended: {}", e.toString());
                    }
                } finally {
                    reading.set(false);
                }
            });
        });
    }
}
