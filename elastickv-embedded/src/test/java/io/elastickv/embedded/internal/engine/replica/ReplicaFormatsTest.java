package io.elastickv.embedded.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.engine.Members;
import io.elastickv.embedded.internal.engine.SnapshotPoint;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ReplicaFormatsTest {

    private static final HexFormat HEX = HexFormat.of();
    private static final int HEADER_BYTES = 5;

    @Test
    void aBatchKeepsItsEncoding() {
        String golden = "e14b5642" + "01" + "02" + "01aa" + "03010203";
        byte[][] commands = {HEX.parseHex("aa"), HEX.parseHex("010203")};

        assertThat(CommandBatch.encode(List.of(commands))).isEqualTo(HEX.parseHex(golden));
        assertThat(CommandBatch.decode(HEX.parseHex(golden))).containsExactly(commands);
    }

    @Test
    void aForeignOrMalformedEntryContainsNoCommands() {
        List<String> entries = List.of(
                "",
                "68656c6c6f20776f726c64",
                "e14b5642",
                "e14b5642" + "00" + "01" + "01aa",
                "e14b5642" + "01" + "00",
                "e14b5642" + "01" + "02" + "01aa",
                "e14b5642" + "01" + "01" + "01aa" + "00",
                "e14b5642" + "01" + "02" + "00" + "02aabb",
                "e14b5642" + "01" + "ffffffff07" + "01aa",
                "e14b5642" + "01" + "01" + "ffffffff07aa");
        for (String entry : entries) {
            assertThat(CommandBatch.decode(HEX.parseHex(entry))).as(entry).isEmpty();
        }
    }

    @Test
    void aBatchOfANewerReleaseIsNotSkipped() {
        assertThatThrownBy(() -> CommandBatch.decode(HEX.parseHex("e14b5642" + "02" + "01" + "01aa")))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("Upgrade this node");
    }

    @Test
    void aDamagedBatchIsEitherSkippedOrDecodedExactly() {
        Random random = new Random(38);
        int decoded = 0;
        int rounds = 20_000;
        for (int round = 0; round < rounds; round++) {
            List<byte[]> commands = new ArrayList<>();
            for (int left = 1 + random.nextInt(4); left > 0; left--) {
                byte[] command = new byte[1 + random.nextInt(random.nextBoolean() ? 3 : 200)];
                random.nextBytes(command);
                commands.add(command);
            }
            byte[] entry = CommandBatch.encode(commands);
            entry[HEADER_BYTES + random.nextInt(entry.length - HEADER_BYTES)] = (byte) random.nextInt();
            if (random.nextInt(4) == 0) {
                entry = Arrays.copyOf(entry, random.nextInt(entry.length + 4));
            }

            List<byte[]> found = CommandBatch.decode(entry);

            if (!found.isEmpty()) {
                decoded++;
                assertThat(CommandBatch.encode(found)).as("round %d", round).isEqualTo(entry);
            }
        }
        assertThat(decoded).isStrictlyBetween(0, rounds);
    }

    @Test
    void theCheckpointPositionKeepsItsEncoding() {
        Members members = new Members(7, new TreeMap<>(Map.of("a", 9L)));
        byte[] golden = HEX.parseHex("4a01" + "0000000000000102" + HEX.formatHex(members.toBytes()));

        assertThat(CheckpointPosition.encode(258, members)).isEqualTo(golden);
        assertThat(CheckpointPosition.decode(golden, 3)).isEqualTo(new SnapshotPoint(258, 3, members));
        for (int length = 0; length < golden.length; length++) {
            byte[] cut = Arrays.copyOf(golden, length);
            assertThatThrownBy(() -> CheckpointPosition.decode(cut, 3)).isInstanceOf(MalformedMessageException.class);
        }
    }

    @Test
    void aCheckpointOfTheDefaultEngineIsRefused() {
        byte[] foreign = Configuration.of(List.of("a", "b")).encode();

        assertThatThrownBy(() -> CheckpointPosition.decode(foreign, 1))
                .hasMessageContaining("not written by the jgroups-raft engine");
    }
}
