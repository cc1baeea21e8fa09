package io.elastickv.lua.internal.redis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.lua.internal.library.Libraries;
import io.elastickv.lua.internal.vm.Arguments;
import io.elastickv.lua.internal.vm.LuaError;
import io.elastickv.lua.internal.vm.Numbers;
import io.elastickv.lua.internal.vm.Table;
import io.elastickv.lua.internal.vm.Values;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Reply;
import io.elastickv.redis.internal.script.ScriptEngine;
import io.elastickv.redis.internal.script.ScriptHost;
import java.util.List;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Implements the {@code redis} table. An instance holds the table's state for one run. */
final class RedisLibrary {

    static final Table TABLE = new Libraries()
            .function("call", in -> of(in).call(in, true))
            .function("pcall", in -> of(in).call(in, false))
            .function("setresp", in -> of(in).selectProtocol(in))
            .function("acl_check_cmd", in -> of(in).checkPermission(in))
            .function("log", in -> of(in).log(in))
            .function("sha1hex", RedisLibrary::sha1)
            .function("error_reply", in -> reply(in, true))
            .function("status_reply", in -> reply(in, false))
            .function("set_repl", RedisLibrary::checkReplicationFlags)
            .function("replicate_commands", in -> true)
            // Outside of a debugging session, which this server does not offer, Redis ignores these two calls.
            .function("breakpoint", in -> false)
            .function("debug", in -> Values.NONE)
            .value("LOG_DEBUG", 0.0)
            .value("LOG_VERBOSE", 1.0)
            .value("LOG_NOTICE", 2.0)
            .value("LOG_WARNING", 3.0)
            .value("REPL_NONE", 0.0)
            .value("REPL_AOF", 1.0)
            .value("REPL_SLAVE", 2.0)
            .value("REPL_REPLICA", 2.0)
            .value("REPL_ALL", 3.0)
            .value("REDIS_VERSION", "7.0.15")
            .value("REDIS_VERSION_NUM", (double) 0x07000f)
            .build();

    private static final Logger LOG = LoggerFactory.getLogger("io.elastickv.lua.script");
    private static final List<Level> LOG_LEVELS = List.of(Level.TRACE, Level.DEBUG, Level.INFO, Level.WARN);

    /** The limits on the log output of one run, which keep a script from filling the disk. */
    private static final int MAX_LOG_LINES = 100;

    private static final int MAX_LOG_LINE_BYTES = 1024;

    private final ScriptHost host;
    private boolean resp3;
    private int logLines;

    RedisLibrary(ScriptHost host) {
        this.host = host;
    }

    private static RedisLibrary of(Arguments in) {
        return in.machine().attachment(RedisLibrary.class);
    }

    boolean resp3() {
        return resp3;
    }

    private static LuaError error(Arguments in, String message) {
        return new LuaError(ReplyConverter.errorTable(in.meter(), "ERR " + message));
    }

    private Object call(Arguments in, boolean raise) {
        byte[][] command;
        try {
            command = command(in);
        } catch (LuaError invalid) {
            if (raise) {
                throw invalid;
            }
            return invalid.value();
        }
        long heldBefore = host.heldBytes();
        Reply reply = host.call(command, resp3);
        in.meter().checkTime();
        in.meter().retain(host.heldBytes() - heldBefore);
        Object result = new ReplyConverter(in.meter(), resp3).toLua(reply);
        if (raise && reply instanceof Reply.Failure) {
            throw new LuaError(result);
        }
        return result;
    }

    private static byte[][] command(Arguments in) {
        if (in.count() == 0) {
            throw error(in, "Please specify at least one argument for this redis lib call");
        }
        byte[][] command = new byte[in.count()][];
        for (int i = 0; i < command.length; i++) {
            Object argument = in.get(i + 1);
            String text = argument instanceof Double number ? Numbers.general(number, 17) : Values.toText(argument);
            if (text == null) {
                throw error(in, "Lua redis lib command arguments must be strings or integers");
            }
            in.meter().allocateString(text.length());
            command[i] = text.getBytes(ISO_8859_1);
        }
        return command;
    }

    private Object checkPermission(Arguments in) {
        try {
            return host.mayRun(command(in));
        } catch (CommandException invalid) {
            throw new LuaError(ReplyConverter.errorTable(in.meter(), invalid.getMessage()));
        }
    }

    private static int lenientInteger(Object value) {
        return Objects.requireNonNullElse(Values.toNumber(value), 0.0).intValue();
    }

    private Object selectProtocol(Arguments in) {
        if (in.count() != 1) {
            throw error(in, "redis.setresp() requires one argument.");
        }
        int version = lenientInteger(in.get(1));
        if (version != 2 && version != 3) {
            throw error(in, "RESP version must be 2 or 3.");
        }
        resp3 = version == 3;
        return Values.NONE;
    }

    /**
     * Validates the argument of {@code redis.set_repl}. The flags have no effect, because all writes are replicated.
     */
    private static Object checkReplicationFlags(Arguments in) {
        if (in.count() != 1) {
            throw error(in, "redis.set_repl() requires two arguments.");
        } else if ((lenientInteger(in.get(1)) & ~3) != 0) {
            throw error(in, "Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
        }
        return Values.NONE;
    }

    private static Object sha1(Arguments in) {
        if (in.count() != 1) {
            throw error(in, "wrong number of arguments");
        }
        String text = Objects.requireNonNullElse(Values.toText(in.get(1)), "");
        in.meter().allocateString(text.length() + 40L);
        return ScriptEngine.sha1(text.getBytes(ISO_8859_1));
    }

    private static Object reply(Arguments in, boolean error) {
        if (in.count() != 1 || !(in.get(1) instanceof String text)) {
            return error(in, "wrong number or type of arguments").value();
        }
        return error
                ? ReplyConverter.errorTable(in.meter(), text.startsWith("-") ? text.substring(1) : text)
                : ReplyConverter.tagged(in.meter(), "ok", text);
    }

    private Object log(Arguments in) {
        if (in.count() < 2) {
            throw error(in, "redis.log() requires two arguments or more.");
        } else if (Values.toNumber(in.get(1)) == null) {
            throw error(in, "First argument must be a number (log level).");
        }
        int level = lenientInteger(in.get(1));
        if (level < 0 || level >= LOG_LEVELS.size()) {
            throw error(in, "Invalid debug level.");
        }
        if (logLines < MAX_LOG_LINES && LOG.isEnabledForLevel(LOG_LEVELS.get(level))) {
            logLines++;
            StringBuilder line = new StringBuilder();
            for (int i = 2; i <= in.count() && line.length() < MAX_LOG_LINE_BYTES; i++) {
                String text = Values.toText(in.get(i));
                if (text != null) {
                    line.append(' ').append(text, 0, Math.min(text.length(), MAX_LOG_LINE_BYTES - line.length()));
                }
            }
            String message = new String(line.toString().getBytes(ISO_8859_1), UTF_8).replaceAll("\\p{Cntrl}", " ");
            LOG.atLevel(LOG_LEVELS.get(level)).log("Script {}:{}", host.sha(), message);
        }
        return Values.NONE;
    }
}
