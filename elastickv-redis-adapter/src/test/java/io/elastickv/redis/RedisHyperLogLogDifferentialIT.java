package io.elastickv.redis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Compares the replies of the HyperLogLog commands, and the bytes of their values, with those of a Redis server. */
@Timeout(300)
@ExtendWith(SharedNode.class)
class RedisHyperLogLogDifferentialIT {

    private static final Map<String, List<String>> PLACEHOLDERS = Map.of(
            "K", List.of("a", "b", "c", "{a}d", "e"),
            "L", List.of("0", "100", "3000", "3000", "20000"),
            "O", List.of("0", "4", "5", "15", "16", "17", "40", "300"),
            "B", List.of("\0", "\1", "\2", "@", "\u007f", "\u0080", "\u00ff", "hello"));

    private static final List<String> TEMPLATES = List.of(
            "PFADD K",
            "PFADD K B B",
            "PFCOUNT K",
            "PFCOUNT K",
            "PFCOUNT K K K",
            "PFMERGE K",
            "PFMERGE K K K",
            "PFMERGE",
            "GET K",
            "GET K",
            "DEL K",
            "DEL K",
            "COPY K K REPLACE",
            "EXPIREAT K 33177117420",
            "EXPIRETIME K",
            "TYPE K",
            "CONFIG SET hll-sparse-max-bytes L",
            "COMMAND INFO pfadd pfcount pfmerge");

    private static String[] fill(String template, Random random) {
        return Differential.fill(template, PLACEHOLDERS, random);
    }

    private static String[] randomAdd(Random random) {
        List<String> command = new ArrayList<>(List.of(fill("PFADD K", random)));
        for (int left = 1 << random.nextInt(11); left > 0; left--) {
            byte[] element = new byte[random.nextInt(20)];
            random.nextBytes(element);
            command.add(new String(element, ISO_8859_1));
        }
        return command.toArray(String[]::new);
    }

    private static String[] any(Random random) {
        return random.nextInt(3) == 0
                ? randomAdd(random)
                : fill(TEMPLATES.get(random.nextInt(TEMPLATES.size())), random);
    }

    @AfterEach
    void restoreTheSetting() throws IOException {
        try (RawClient client = SharedNode.connect()) {
            client.command("CONFIG", "SET", "hll-sparse-max-bytes", "3000");
        }
    }

    @Test
    void validAndCorruptValuesGetTheSameReplies() throws Exception {
        Deque<String[]> planned = new ArrayDeque<>();
        Differential.compare(600, random -> {
            if (planned.isEmpty()) {
                plan(planned, random);
            }
            return planned.remove();
        });
    }

    private static void plan(Deque<String[]> planned, Random random) {
        int choice = random.nextInt(20);
        if (choice > 2) {
            planned.add(any(random));
            return;
        }
        // Redis keeps the partial changes of a command that fails on a corrupt value, so the value is then deleted.
        planned.add(fill("COPY K x", random));
        planned.add(fill(List.of("SETRANGE x O B", "APPEND x B", "RPUSH x B").get(choice), random));
        planned.add(fill("PFCOUNT x", random));
        planned.add(fill("PFCOUNT K x", random));
        planned.add(fill("PFMERGE y x", random));
        planned.add(fill("PFADD x B", random));
        planned.add(fill("GET y", random));
        planned.add(fill("DEL x y", random));
    }
}
