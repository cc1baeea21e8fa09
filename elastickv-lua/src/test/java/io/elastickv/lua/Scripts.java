package io.elastickv.lua;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import io.elastickv.redis.internal.script.CompiledScript;
import io.elastickv.redis.internal.script.ScriptHost;
import io.elastickv.redis.internal.script.ScriptLimits;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;

/** Runs scripts without a store. */
final class Scripts {

    private Scripts() {}

    static Reply run(String script, ScriptLimits limits, Function<byte[][], Reply> commands, byte[]... arguments) {
        return compile(script).run(host(commands), List.of(), List.of(arguments), limits);
    }

    static Reply run(String script, ScriptLimits limits) {
        return run(script, limits, command -> Replies.OK);
    }

    static CompiledScript compile(String script) {
        return new LuaScriptEngine()
                .compile(script.getBytes(ISO_8859_1), new ScriptLimits(Duration.ofMinutes(1), 8 << 20));
    }

    static ScriptHost host(Function<byte[][], Reply> commands) {
        return new ScriptHost() {
            @Override
            public String sha() {
                return "sha";
            }

            @Override
            public Reply call(byte[][] command, boolean resp3) {
                return commands.apply(command);
            }

            @Override
            public boolean mayRun(byte[][] command) {
                return true;
            }

            @Override
            public long heldBytes() {
                return 0;
            }

            @Override
            public int randomSeed() {
                return 1;
            }
        };
    }
}
