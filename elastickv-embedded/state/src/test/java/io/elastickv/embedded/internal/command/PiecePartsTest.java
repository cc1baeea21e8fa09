package io.elastickv.embedded.internal.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.StoredValue;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PiecePartsTest {

    private static MergeChunk piece(int entries, int valueBytes, int results) {
        List<MergeChunk.Entry> all = new ArrayList<>();
        for (int i = 0; i < entries; i++) {
            all.add(new MergeChunk.Entry(Samples.b("k" + i), new StoredValue(new byte[valueBytes], i, 0)));
        }
        List<MergeChunk.Result> remembered = new ArrayList<>();
        for (int i = 0; i < results; i++) {
            remembered.add(new MergeChunk.Result(
                    i + 5, new CommandResult.Written(true, i, new StoredValue(new byte[valueBytes], i, 0))));
        }
        return new MergeChunk(
                7,
                300,
                all,
                List.of(new MergeChunk.Session(0, 3, 0, List.of()), new MergeChunk.Session(11, 6, 5, remembered)));
    }

    @Test
    void eachPartFitsAndNothingIsLost() {
        MergeChunk whole = piece(10, 100, 10);
        List<MergeChunk> parts = ChunkParts.of(whole, 350);
        assertThat(parts).hasSizeGreaterThan(5).allSatisfy(part -> {
            assertThat(ByteWriter.sizeOf(part::write)).isLessThan(400);
            assertThat(part.logTimeMillis()).isEqualTo(7);
            assertThat(part.versionFloor()).isEqualTo(300);
        });
        assertThat(parts.stream().flatMap(part -> part.entries().stream())).containsExactlyElementsOf(whole.entries());
        assertThat(parts.stream()
                        .flatMap(part -> part.sessions().stream())
                        .filter(session -> session.id() == 11)
                        .flatMap(session -> session.results().stream()))
                .containsExactlyElementsOf(whole.sessions().get(1).results());
        assertThat(parts.stream().flatMap(part -> part.sessions().stream()).map(MergeChunk.Session::id))
                .contains(0L);
    }

    @Test
    void whatIsLargerThanAPartIsOneByItself() {
        assertThat(ChunkParts.of(piece(3, 1_000, 2), 500)).hasSize(6);
    }

    @Test
    void whatFitsIsOnePart() {
        assertThat(ChunkParts.of(piece(3, 10, 2), 5_000)).hasSize(1);
        assertThat(ChunkParts.of(new MergeChunk(1, 2, List.of(), List.of()), 5)).hasSize(1);
    }
}
