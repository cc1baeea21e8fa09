package io.elastickv.jgroupsraft.internal.channel;

import org.jgroups.Event;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.MERGE3;

/**
 * JGroups' merge protocol, changed to keep searching for other views while a view is being installed. The original
 * stops when its coordinator announces a view, and resumes only when a view is installed. If the coordinator discards
 * the announced view as outdated, the sides of a partition can therefore stay apart after the partition has healed.
 */
final class SteadyMerge extends MERGE3 {

    SteadyMerge() {
        id = ClassConfigurator.getProtocolId(MERGE3.class);
    }

    @Override
    public String getName() {
        return "MERGE3";
    }

    @Override
    public Object down(Event event) {
        return event.getType() == Event.TMP_VIEW ? down_prot.down(event) : super.down(event);
    }
}
