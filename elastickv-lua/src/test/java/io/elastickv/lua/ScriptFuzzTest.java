package io.elastickv.lua;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.script.CompiledScript;
import io.elastickv.redis.internal.script.ScriptLimits;
import java.io.IOException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Gives damaged input to the parser, the pattern matcher and the decoders. Every input must end in a reply or in an
 * error for the client, never in another exception. The system properties {@code elastickv.seed} and
 * {@code elastickv.rounds} select other and longer runs.
 */
class ScriptFuzzTest {

    private static final int ROUNDS = Integer.getInteger("elastickv.rounds", 4000);
    private static final long SEED = Long.getLong("elastickv.seed", 41);
    private static final ScriptLimits LIMITS = new ScriptLimits(Duration.ofMillis(5), 1 << 20);
    private static final String[] TOKENS =
            ("( ) { } [ ] [[ ]] [=[ -- ... .. , ; = == ' \" \\ \n % ^ $ - * # : . 0 -1 1e308 0/0"
                            + " 2^31 -2^63 nil end function local return break and or not if then else for in do repeat until")
                    .split(" ");

    private final Random random = new Random(SEED);

    @Test
    void damagedScriptsCompileAndRunOrAreRefused() throws IOException {
        List<String> samples = RedisComparisonTest.scripts();
        int compiled = 0;
        for (int round = 0; round < ROUNDS; round++) {
            String script = damage(samples);
            try {
                CompiledScript code = Scripts.compile(script);
                compiled++;
                code.run(Scripts.host(command -> Replies.OK), List.of(), List.of(), LIMITS);
            } catch (CommandException refused) {
                assertThat(refused)
                        .as(script)
                        .hasMessageMatching("(?s)ERR (Error compiling|script exceeded the [tm]).*");
            } catch (RuntimeException unexpected) {
                throw new AssertionError("seed " + SEED + ": " + script, unexpected);
            }
        }
        assertThat(compiled).isBetween(ROUNDS / 20, ROUNDS - ROUNDS / 20);
    }

    @Test
    void damagedDataIsDecodedOrRefused() {
        fuzz("cjson.encode(cjson.decode(ARGV[1]))", "{\"a\":[1,-2.5e3,null,true],\"b\":\"\\u00e9\\ud83d\\ude00\\n\"}");
        fuzz("cmsgpack.pack(cmsgpack.unpack(ARGV[1]))", "\202\241a\223\1\315\1\0\312\0\0\0\0\331\1b\334\0\1\320\377");
        fuzz("struct.unpack(ARGV[1], ('\\2\\0'):rep(30)) struct.pack(ARGV[1],1,'2',3,4,5,6)", ">!4Bc0i3<sdx");
        fuzz("('a(b)c 12'):gsub(ARGV[1], ARGV[1])", "^(%a+)%b()[^%d-]-()%f[%w]%1?$", "(.-)[a-c%]]*%s");
        fuzz("string.format(ARGV[1], 1, -2.5, 1e300, 0/0, 5)", "%-5d%+.3f%#10.4g%e%q%%");
    }

    private void fuzz(String script, String... samples) {
        CompiledScript code = Scripts.compile(script);
        ScriptLimits limits = new ScriptLimits(Duration.ofMinutes(1), 1 << 20);
        for (int round = 0; round < ROUNDS; round++) {
            byte[] input = damage(List.of(samples)).getBytes(ISO_8859_1);
            try {
                code.run(Scripts.host(command -> Replies.OK), List.of(), List.of(input), limits);
            } catch (RuntimeException unexpected) {
                throw new AssertionError(script + " with " + HexFormat.of().formatHex(input), unexpected);
            }
        }
    }

    private String damage(List<String> samples) {
        StringBuilder text = new StringBuilder(samples.get(random.nextInt(samples.size())));
        for (int changes = 1 + random.nextInt(2); changes > 0; changes--) {
            int at = random.nextInt(text.length() + 1);
            String other = samples.get(random.nextInt(samples.size()));
            int from = random.nextInt(other.length());
            switch (random.nextInt(5)) {
                case 0 -> text.delete(at, at + 1 + random.nextInt(4));
                case 1 -> text.insert(at, (char) random.nextInt(256));
                case 2 -> text.insert(at, other, from, Math.min(other.length(), from + random.nextInt(12)));
                case 3 -> text.replace(at, at + random.nextInt(2), TOKENS[random.nextInt(TOKENS.length)]);
                default -> text.setLength(at);
            }
        }
        return text.toString();
    }
}
