package io.elastickv.redis.internal.script;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Set;

/**
 * A compiled script with the options from its shebang line, such as {@code #!lua flags=no-writes}.
 *
 * @param hasShebang whether the script has a shebang line, and thereby declares whether the script writes
 * @param noWrites whether the script has the flag {@code no-writes}
 */
record Script(String sha, CompiledScript code, boolean hasShebang, boolean noWrites) {

    private static final Set<String> FLAGS =
            Set.of("no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys");

    static Script compile(ScriptEngine engine, String sha, byte[] source, ScriptLimits limits) {
        if (source.length < 2 || source[0] != '#' || source[1] != '!') {
            return new Script(sha, engine.compile(source, limits), false, false);
        }
        String text = new String(source, ISO_8859_1);
        int lineEnd = text.indexOf('\n');
        if (lineEnd < 0) {
            throw new CommandException("ERR Invalid script shebang");
        }
        boolean noWrites = flags(text.substring(0, lineEnd)).contains("no-writes");
        // The line break stays, so that the line numbers in error messages match the source.
        return new Script(
                sha, engine.compile(Arrays.copyOfRange(source, lineEnd, source.length), limits), true, noWrites);
    }

    private static List<String> flags(String shebang) {
        String[] words = shebang.split("\\s+");
        if (!words[0].equals("#!lua")) {
            throw new CommandException("ERR Unexpected engine in script shebang: " + words[0]);
        }
        List<String> flags = new ArrayList<>();
        for (int i = 1; i < words.length; i++) {
            if (!words[i].startsWith("flags=")) {
                throw new CommandException("ERR Unknown lua shebang option: " + words[i]);
            }
            String list = words[i].substring("flags=".length());
            if (!list.isEmpty()) {
                Collections.addAll(flags, list.split(",", -1));
            }
        }
        for (String flag : flags) {
            if (!FLAGS.contains(flag)) {
                throw new CommandException("ERR Unexpected flag in script shebang: " + flag);
            }
        }
        return flags;
    }

    /** Runs the script with the keys and the arguments of an {@code EVAL} or {@code EVALSHA} command. */
    Reply run(Invocation in, int keyCount, boolean readOnlyCommand, ScriptLimits limits) {
        if (readOnlyCommand && hasShebang && !noWrites) {
            throw new CommandException("ERR Can not execute a script with write flag using *_ro command.");
        }
        List<byte[]> all = Arrays.asList(in.arguments());
        Host host = new Host(sha, in, readOnlyCommand || noWrites, limits);
        in.limitCalledCommands(host::checkTime);
        return code.run(host, all.subList(3, 3 + keyCount), all.subList(3 + keyCount, all.size()), limits);
    }

    private static final class Host implements ScriptHost {
        private final String sha;
        private final Invocation in;
        private final boolean readOnly;
        private final ScriptLimits limits;
        private final long startNanos = System.nanoTime();
        private final long bytesAtStart;

        Host(String sha, Invocation in, boolean readOnly, ScriptLimits limits) {
            this.sha = sha;
            this.in = in;
            this.readOnly = readOnly;
            this.limits = limits;
            this.bytesAtStart = in.uncommittedBytes();
        }

        void checkTime() {
            if (System.nanoTime() - startNanos > limits.time().toNanos()) {
                throw limits.timeExceeded();
            }
        }

        @Override
        public String sha() {
            return sha;
        }

        @Override
        public Reply call(byte[][] command, boolean resp3) {
            Reply reply = in.invoke(command, resp3, readOnly);
            // A command that was stopped at the time limit gives an error reply, which the script must not catch.
            checkTime();
            return reply;
        }

        @Override
        public boolean mayRun(byte[][] command) {
            return in.mayRun(command);
        }

        @Override
        public long heldBytes() {
            return Math.max(0, in.uncommittedBytes() - bytesAtStart);
        }

        @Override
        public int randomSeed() {
            return in.random().nextInt();
        }
    }
}
