package io.elastickv.redis.internal.script;

import io.elastickv.embedded.internal.shared.Hashes;
import java.util.HexFormat;

/** Compiles scripts. The module {@code elastickv-lua} provides the implementation as a service. Thread-safe. */
public interface ScriptEngine {

    /**
     * Compiles a script whose shebang line, if there was one, has been emptied.
     *
     * @throws CommandException if the script has a syntax error, or if compiling exceeds a limit
     */
    CompiledScript compile(byte[] source, ScriptLimits limits);

    /** Returns the SHA-1 digest in lower-case hexadecimal, which is how Redis names a script. */
    static String sha1(byte[] bytes) {
        return HexFormat.of().formatHex(Hashes.sha1().digest(bytes));
    }
}
