package io.elastickv.embedded.internal.transport;

import org.jgroups.logging.CustomLogFactory;
import org.jgroups.logging.Log;
import org.jgroups.logging.LogFactory;
import org.jgroups.logging.Slf4jLogImpl;

/**
 * The log of this library's copy of JGroups: SLF4J, with all but errors at DEBUG. What it warns of mends itself, and
 * "no members discovered: creating cluster as coordinator" reads like a split brain, but is about a view, which decides
 * nothing here.
 */
final class JGroupsLog extends Slf4jLogImpl {

    private JGroupsLog(String part) {
        super("io.elastickv.jgroups." + part);
    }

    /** Before JGroups is used. */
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
