package io.elastickv.embedded.internal.transport;

import org.jgroups.logging.CustomLogFactory;
import org.jgroups.logging.Log;
import org.jgroups.logging.LogFactory;
import org.jgroups.logging.Slf4jLogImpl;

/**
 * Forwards the log output of the bundled JGroups library to SLF4J, and lowers INFO and WARN messages to DEBUG.
 *
 * <p>JGroups' warnings are logged at DEBUG level because they describe conditions that resolve themselves. For example,
 * the warning "no members discovered: creating cluster as coordinator" sounds like a split brain. However, the warning
 * concerns only JGroups' own member list, which does not determine the members of the Elastickv cluster.
 */
final class JGroupsLog extends Slf4jLogImpl {

    private JGroupsLog(String part) {
        super("io.elastickv.jgroups." + part);
    }

    /** Installs this log. Must be called before JGroups is used. */
    static void install() {
        LogFactory.setCustomLogFactory(new CustomLogFactory() {
            @Override
            public Log getLog(Class<?> part) {
                return new JGroupsLog(part.getSimpleName());
            }

            @Override
            public Log getLog(String part) {
                return new JGroupsLog(part);
            }
        });
    }

    @Override
    public void info(String message) {
        debug(message);
    }

    @Override
    public void info(String format, Object... arguments) {
        debug(format, arguments);
    }

    @Override
    public void warn(String message) {
        debug(message);
    }

    @Override
    public void warn(String format, Object... arguments) {
        debug(format, arguments);
    }

    @Override
    public void warn(String message, Throwable cause) {
        debug(message, cause);
    }
}
