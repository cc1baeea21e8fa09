package io.elastickv.embedded.internal.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.ClusterMember;
import io.elastickv.embedded.internal.codec.ByteWriter;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class MemberTableTest {
    private static final ClusterMember A = new ClusterMember("a", "1", Map.of());
    private static final ClusterMember B = new ClusterMember("b", "2", Map.of());
    private static final ClusterMember C = new ClusterMember("c", "3", Map.of());
    private static final MemberTable SEEN = MemberTable.EMPTY.with(List.of(A, B), 1);

    @Test
    void aReaderReceivesTheChangesThatItMissedButANewReaderOnlyTheMembers() {
        MemberTable table = SEEN.with(List.of(B, C), 2).with(List.of(B), 3);
        assertThat(events(SEEN, table)).containsExactly("LEFT a", "JOINED c", "LEFT c");
        assertThat(Stream.of("a", "b", "c", "d").flatMap(name -> table.lastKnown(name).stream()))
                .map(ClusterMember::name)
                .containsExactly("a", "b", "c");
        assertThat(events(MemberTable.EMPTY, table)).containsExactly("JOINED b");
        assertThat(events(table, table)).isEmpty();
    }

    @Test
    void aReaderBeyondTheHistoryReceivesTheDifference() {
        for (String padding : List.of("", "x".repeat(5_000))) {
            MemberTable table = SEEN;
            for (int i = 2; i < 300; i++) {
                table = table.with(List.of(new ClusterMember("b", "2", Map.of("k", i + padding)), C), i);
            }
            assertThat(ByteWriter.sizeOf(table)).isLessThan(270_000);
            assertThat(events(SEEN, table)).containsExactly("LEFT a", "UPDATED b", "JOINED c");
        }
    }

    @Test
    void aReaderFollowsATableThatWasSetBack() {
        assertThat(events(SEEN.with(List.of(B), 2), SEEN)).containsExactly("LEFT b", "JOINED a", "JOINED b");
    }

    private static Stream<String> events(MemberTable seen, MemberTable table) {
        return table.eventsSince(seen).stream()
                .map(event -> event.kind() + " " + event.member().name());
    }
}
