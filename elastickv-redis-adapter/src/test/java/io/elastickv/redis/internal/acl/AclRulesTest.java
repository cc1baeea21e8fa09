package io.elastickv.redis.internal.acl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AclRulesTest {

    @TempDir
    private Path directory;

    @Test
    void laterRulesOverrideEarlierOnes() {
        assertThat(AclRules.parse("u", "ON >a ~* &* +@all reset").line()).isEqualTo("user u off resetchannels -@all");
        assertThat(AclRules.parse("u", "on >a nopass %R~k %w~k %R~R allchannels +get allcommands -HSET")
                        .line())
                .isEqualTo("user u on nopass ~k %R~R &* +@all -hset");
        User user = AclRules.parse("u", "on nopass >a >b >grün <a");
        assertThat(Stream.of("", "a", "b", "grün").filter(given -> user.accepts(given.getBytes(UTF_8))))
                .containsExactly("b", "grün");
    }

    @Test
    void whatIsNotUnderstoodIsRefusedByItsNumber() {
        Map.of(
                        "(~a +get)",
                        "selectors are not supported",
                        "-flushal",
                        "unknown command",
                        "-@danger",
                        "unknown category",
                        "+select|0",
                        "unknown subcommand",
                        ">",
                        "the password is empty",
                        "#abc",
                        "a hash must",
                        "%~a",
                        "expected %R~",
                        "~a",
                        "all keys are allowed")
                .forEach((rule, why) -> assertThatThrownBy(() -> AclRules.parse("u", "allkeys " + rule))
                        .hasMessageStartingWith("user = u: rule 2: " + why));
    }

    @Test
    void filesFromAnyEditorAreRead() throws IOException {
        assertThat(read("\uFEFFuser a on >x\r\n\r\n  # note\r\n\tuser  b\toff")).containsOnlyKeys("a", "b");
    }

    @Test
    void errorsOfAFileNameTheLineAndNoPassword() {
        for (String line : List.of(
                ">hunter2",
                "user >hunter2",
                "user b hunter2",
                "user b <hunter2",
                "user a >hunter2",
                "user taken >hunter2",
                "user")) {
            assertThatThrownBy(() -> read("user a on\r\n\r\n" + line))
                    .hasMessageContaining("users.acl: line 3: ")
                    .hasMessageNotContaining("hunter2");
        }
    }

    private Map<String, User> read(String text) throws IOException {
        return AclFile.read(Files.writeString(directory.resolve("users.acl"), text), Set.of("taken"));
    }

    @Test
    void randomRulesAreRefusedWithoutTheirTextOrReadBackTheSame() {
        List<String> words =
                AclRules.words("on off nopass reset resetkeys >hunter2 <hunter2 ~* ~[a-c]\\? %R~* %W~* %RW~a"
                        + " &* &c +@all -@read +get -client|id (+get) #" + "a".repeat(64));
        long seed = 20_240_611;
        Random random = new Random(seed);
        int accepted = 0;
        for (int round = 0; round < 5000; round++) {
            StringBuilder text = new StringBuilder();
            random.ints(1 + random.nextInt(6), 0, words.size())
                    .forEach(i -> text.append(words.get(i)).append(' '));
            for (int changes = random.nextInt(3); changes > 0; changes--) {
                int at = random.nextInt(text.length());
                text.replace(
                        at,
                        at + random.nextInt(3),
                        Character.toString(random.nextBoolean() ? ' ' : random.nextInt(400)));
            }
            String where = "seed " + seed + ", round " + round;
            User user;
            try {
                user = AclRules.parse("u", text.toString());
            } catch (RuntimeException e) {
                assertThat(e.getMessage())
                        .as(where)
                        .startsWith("user = u: rule ")
                        .doesNotContain("hunter2");
                continue;
            }
            accepted++;
            List<String> line = AclRules.words(user.line());
            User again = AclRules.parse("u", line.subList(2, line.size()));
            assertThat(again.line()).as(where).isEqualTo(user.line());
            assertThat(again.unrestricted()).as(where).isEqualTo(user.unrestricted());
        }
        assertThat(accepted).isBetween(1000, 4000);
    }
}
