package io.elastickv.cli.internal;

import ch.qos.logback.classic.pattern.ClassicConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;

/**
 * Formats the library's log messages like the tool's own warnings. The file {@code logging.xml} refers to this class.
 */
public final class LogMessage extends ClassicConverter {

    @Override
    public String convert(ILoggingEvent event) {
        return TerminalText.escape(FlagNames.inText(String.valueOf(event.getFormattedMessage())));
    }
}
