package io.elastickv.jgroupsraft.internal.channel;

import org.jgroups.conf.ClassConfigurator;
import org.jgroups.logging.Log;
import org.jgroups.logging.Slf4jLogImpl;
import org.jgroups.protocols.pbcast.GMS;

/**
 * JGroups' membership protocol, changed to log joins and merges only at DEBUG level. The original messages would alarm
 * operators: "Creating cluster as coordinator" sounds like a split brain, and "JOIN timed out" sounds like a failure.
 * Both are harmless. They concern only the JGroups view, which repairs itself and does not decide the members of the
 * Raft group.
 */
final class QuietGms extends GMS {
    private static final Log QUIET = new Slf4jLogImpl(GMS.class) {
        @Override
        public void info(String format, Object... arguments) {
            debug(format, arguments);
        }

        @Override
        public void warn(String format, Object... arguments) {
            debug(format, arguments);
        }
    };

    QuietGms() {
        id = ClassConfigurator.getProtocolId(GMS.class);
    }

    @Override
    public String getName() {
        return "GMS";
    }

    @Override
    public Log getLog() {
        return QUIET;
    }
}
