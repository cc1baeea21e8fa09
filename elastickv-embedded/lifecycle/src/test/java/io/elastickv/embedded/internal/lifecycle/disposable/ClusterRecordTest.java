package io.elastickv.embedded.internal.lifecycle.disposable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Backup;
import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Instance;
import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.State;
import io.elastickv.embedded.internal.lifecycle.disposable.PendingSave.Kind;
import io.elastickv.embedded.internal.raft.core.model.Pair;
import io.elastickv.embedded.internal.replicas.directory.CheckedText;
import io.elastickv.embedded.internal.replicas.replica.Rebuild;
import java.io.IOException;
import java.lang.reflect.Field;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClusterRecordTest {

    private static final int SEEDS = 1_000;
    private static final String NOISE = " =\n\r:%[]-09az\0\u00e9";

    @Test
    void parsingRestoresEveryField() throws IOException, IllegalAccessException {
        for (int seed = 0; seed < SEEDS; seed++) {
            ClusterRecord record = randomRecord(new Random(seed));

            ClusterRecord parsed = ClusterRecord.parse(record.toText("writer"));

            for (Field field : ClusterRecord.class.getDeclaredFields()) {
                field.setAccessible(true);
                assertThat(field.get(parsed)).as("seed %d, %s", seed, field).isEqualTo(field.get(record));
            }
        }
    }

    @Test
    void theLinesOfARecoveryAppearOnlyWhenTheyAreUsed() {
        ClusterRecord record = new ClusterRecord();
        record.version = 6;
        assertThat(record.content()).endsWith("takeovers=0");

        record.recovering = true;
        record.dismissed.add("0123abcd");
        record.rebuilds.put(1, new Rebuild(1, 103, 105, "ef", true, false));
        record.rebuilds.put(2, new Rebuild(2, 104, 106, "", false, true));
        record.unreadable.add(2);
        record.zones.put("west", 499_000L);

        assertThat(record.content())
                .endsWith(
                        "takeovers=0",
                        "recovery=true false",
                        "dismissed=0123abcd",
                        "rebuild=1 103 105 ef true false",
                        "rebuild=2 104 106  false true",
                        "unreadable=2",
                        "zone=west 499000");
    }

    @Test
    void aDescriptionCannotAddLines() throws IOException {
        ClusterRecord record = new ClusterRecord();
        record.recordLoss("\u00e9\naccepted=true");

        ClusterRecord parsed = ClusterRecord.parse(record.toText("writer"));

        assertThat(parsed.accepted).isFalse();
        assertThat(parsed.lastLoss).isEqualTo("??accepted=true");
    }

    @Test
    void damagedTextIsRefused() {
        for (int seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed);
            String text = randomRecord(random).toText("writer");
            String damaged = seed % 2 == 0 ? mutate(text, random) : text.substring(0, seed / 2 % text.length());

            if (!damaged.equals(text)) {
                assertThatIOException()
                        .as("seed %d", seed)
                        .isThrownBy(() -> ClusterRecord.parse(damaged))
                        .withMessageContaining("damaged");
            }
        }
    }

    @Test
    void textWithAValidChecksumIsRefusedOrCanBeWrittenBack() throws IOException {
        int refused = 0;
        for (int seed = 0; seed < 3 * SEEDS; seed++) {
            Random random = new Random(seed);
            String text = randomRecord(random).toText("writer");
            String body = mutate(text.substring(0, text.lastIndexOf("\ncrc32c=")), random);
            ClusterRecord parsed;
            try {
                parsed = ClusterRecord.parse(CheckedText.seal(body + "\n"));
            } catch (IOException e) {
                refused++;
                continue;
            }
            assertThat(ClusterRecord.parse(parsed.toText("writer")).revision)
                    .as("seed %d", seed)
                    .isEqualTo(parsed.revision);
        }
        assertThat(refused).isBetween(SEEDS, 3 * SEEDS - 100);
    }

    @Test
    void aLaterFormatAsksForANewerLibrary() {
        assertThatIOException()
                .isThrownBy(() -> ClusterRecord.parse(CheckedText.seal("elastickv-cluster 2\n")))
                .withMessageContaining("newer");
    }

    @ParameterizedTest
    @CsvSource({
        "'', NONE, false",
        "backup-7-0a1b2c3d, BACKUP, false",
        "backup-7-0a1b2c3d-final, BACKUP, true",
        "stop-0a1b-final, LAST_BATCH, true",
        "due-12, BACKUP_DUE, false",
        "due-12-final, BACKUP_DUE, true",
        "due-rebuilt, REBUILT, false"
    })
    void theUploadsOfEarlierReleasesKeepTheirMeaningAndTheirText(String text, Kind kind, boolean seals) {
        PendingSave parsed = PendingSave.parse(text);

        assertThat(List.of(parsed.kind(), parsed.seals(), parsed.text())).isEqualTo(List.of(kind, seals, text));
    }

    private static String mutate(String text, Random random) {
        int from = random.nextInt(text.length());
        int to = Math.min(text.length(), from + random.nextInt(4));
        return text.substring(0, from) + NOISE.charAt(random.nextInt(NOISE.length())) + text.substring(to);
    }

    private static ClusterRecord randomRecord(Random random) {
        ClusterRecord record = new ClusterRecord();
        record.revision = random.nextLong();
        record.state = List.of(State.values()).get(random.nextInt(State.values().length));
        record.cluster = word(random);
        record.founder = random.nextBoolean() ? "" : word(random);
        record.highMillis = random.nextLong();
        record.pending = new PendingSave(
                Kind.values()[random.nextInt(Kind.values().length)], word(random), random.nextBoolean());
        record.complete = random.nextBoolean();
        record.rollCall = random.nextLong();
        record.accepted = random.nextBoolean();
        record.losses = random.nextLong();
        record.lastLoss = word(random) + " a=b ";
        record.recovering = random.nextBoolean();
        record.lossPending = random.nextBoolean();
        record.secret = word(random);
        for (int i = random.nextInt(4); i > 0; i--) {
            String id = word(random);
            String address = List.of("10.0.0.1:1", "[::1]:7800", "host:65535").get(random.nextInt(3));
            record.instances.put(
                    id, new Instance(id, word(random), address, random.nextBoolean(), random.nextBoolean()));
            record.former.add(word(random));
            record.backups.add(new Backup(word(random), random.nextLong()));
            record.answered.add(id);
            record.dismissed.add(word(random));
            record.unreadable.add(random.nextInt(99));
            record.zones.put(word(random), random.nextLong());
            String host = random.nextBoolean() ? "" : id;
            record.rebuilds.put(
                    i,
                    new Rebuild(
                            i, random.nextLong(), random.nextLong(), host, random.nextBoolean(), random.nextBoolean()));
            record.lost.add(word(random));
            record.verdicts = record.verdicts.claim(
                    i, new Pair(random.nextInt(99), "a@1", "b@2", Set.of("a@1", "b@2"), random.nextBoolean()));
        }
        return record;
    }

    private static String word(Random random) {
        return Integer.toHexString(random.nextInt());
    }
}
