package io.elastickv.embedded.internal.simulation;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.QueueMessage;
import io.elastickv.embedded.internal.simulation.process.VirtualThreads;
import java.io.UncheckedIOException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/**
 * Reports logged exceptions as violations. Event loops and callbacks log an unexpected exception and continue, so the
 * simulation would otherwise miss the defect. Also records the queue messages that warnings name.
 */
final class LoggedErrors extends TurboFilter {

    static {
        LoggedErrors filter = new LoggedErrors();
        filter.start();
        ((LoggerContext) LoggerFactory.getILoggerFactory()).addTurboFilter(filter);
    }

    private LoggedErrors() {}

    /** Reports the exceptions that any {@link RealNode} logs from now on. */
    static void install() {
        // The initialization of this class has added the filter.
    }

    private static @Nullable Oracle currentOracle() {
        return VirtualThreads.currentProcess() instanceof RealNode node && !node.isDead()
                ? node.process.simulation.oracle
                : null;
    }

    @Override
    public FilterReply decide(
            Marker marker,
            Logger logger,
            Level level,
            String format,
            Object @Nullable [] arguments,
            @Nullable Throwable thrown) {
        Oracle oracle = level.isGreaterOrEqual(Level.WARN) ? currentOracle() : null;
        Object last = arguments == null || arguments.length == 0 ? thrown : arguments[arguments.length - 1];
        if (oracle != null && last instanceof Throwable failure && isUnexpected(logger.getName(), failure)) {
            oracle.failed(logger.getName() + " logged \"" + format + "\"", failure);
        }
        if (oracle != null && arguments != null && !(last instanceof ApplicationError)) {
            Stream.of(arguments).filter(QueueMessage.class::isInstance).forEach(oracle.warnedAbout::add);
        }
        return FilterReply.NEUTRAL;
    }

    /** The storage components log the disk faults that the simulation injects, so their messages do not count. */
    private static boolean isUnexpected(String logger, Throwable failure) {
        if (logger.endsWith(".DriverHost")) {
            return true;
        }
        if (logger.endsWith(".NodeThreads")) {
            return !(failure instanceof UncheckedIOException);
        }
        return !(failure instanceof ElastickvException || failure instanceof ApplicationError)
                && Stream.of(".client.", ".routing.", ".Futures", ".EventLoop").anyMatch(logger::contains);
    }
}
