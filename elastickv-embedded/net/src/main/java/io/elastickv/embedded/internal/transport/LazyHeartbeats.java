package io.elastickv.embedded.internal.transport;

import java.util.HashMap;
import java.util.Map;
import org.jgroups.Address;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.FD_ALL3;

/**
 * A variant of JGroups' failure detector that relies on the {@link LinkMonitor} in a large cluster, instead of sending
 * heartbeats to all members (ADR 0100). Nodes without data keep sending, because they have no links to each other.
 */
final class LazyHeartbeats extends FD_ALL3 {
    private final WatchRing ring;
    private final LinkTable links;
    private final boolean storageless;

    LazyHeartbeats(ChannelConfig config, WatchRing ring, LinkTable links) {
        this.ring = ring;
        this.links = links;
        this.storageless = config.storageless();
        setId(ClassConfigurator.getProtocolId(FD_ALL3.class));
        setTimeout(config.timeouts().heartbeatTimeoutMillis());
        setInterval(config.timeouts().heartbeatMillis());
    }

    @Override
    public String getName() {
        return "FD_ALL3";
    }

    @Override
    protected Runnable createTimeoutChecker() {
        Runnable check = super.createTimeoutChecker();
        return () -> {
            if (ring.isAllowed()) {
                newestMembers().forEach(this::confirmIfReachable);
            }
            if (ring.isActive() && !storageless) {
                stopHeartbeatSender();
            } else if (isTimeoutCheckerRunning()) {
                startHeartbeatSender();
            }
            check.run();
        };
    }

    /** Returns the members by node name. The view may still list the earlier process of a restarted node. */
    private synchronized Map<String, Address> newestMembers() {
        Map<String, Address> newest = new HashMap<>();
        members.forEach(member -> newest.put(ViewTracker.nameOf(member), member));
        return newest;
    }

    private void confirmIfReachable(String name, Address member) {
        Link link = links.named(name);
        if (link != null && link.reachable && link.address.equals(getTransport().getPhysicalAddressFromCache(member))) {
            update(member, false, false);
            unsuspect(member);
        }
    }
}
