package io.elastickv.jgroupsraft.internal.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.engine.Identity;
import io.elastickv.embedded.internal.engine.Members;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftLog;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Received;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jgroups.Address;
import org.jgroups.EmptyMessage;
import org.jgroups.Message;
import org.jgroups.protocols.raft.InternalCommand;
import org.jgroups.protocols.raft.election.VoteRequest;
import org.jgroups.util.UUID;
import org.jgroups.util.Util;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class RaftWireTest {

    private static final Address FROM = new UUID(1, 2);
    private static final Address TO = new UUID(3, 4);
    private static final Members MEMBERS = new Members(7, new TreeMap<>(Map.of("a", 5L, "b", Members.VACANT)));
    private static final String MEMBERS_HEX =
            "01" + "0000000000000007" + "0002" + "000161" + "0000000000000005" + "000162" + "0000000000000000";

    @BeforeAll
    static void registerHeaders() {
        assertThat(new SafeRaft().getId()).isEqualTo(RaftWire.RAFT);
        assertThat(new SafeElection().getId()).isEqualTo(RaftWire.ELECTION);
    }

    @Test
    void everyKindOfMessageSurvivesSerialization() {
        for (RaftMessage body : List.of(
                new RaftMessage.Append(1, 2, List.of(), 3, 4),
                new RaftMessage.SnapshotOffer(1, 2, 3, 4),
                new RaftMessage.Accepted(1, 2, 3),
                new RaftMessage.Rejected(-1, 2, 3),
                new RaftMessage.Poll(1),
                new RaftMessage.Vote(1, 2, 3, MEMBERS, true),
                new RaftMessage.Elected(TO, MEMBERS),
                new RaftMessage.ReadRequest(Long.MAX_VALUE),
                new RaftMessage.ReadResponse(1, -1, 1_800_000_000_000L),
                new RaftMessage.TakeOver())) {
            Received sent = new Received(FROM, new Identity("zürich", -5), -7, 9, body);
            Message message = RaftWire.encode(TO, sent).setSrc(FROM);
            assertThat(RaftWire.decode(SteppedGroup.copyThroughBytes(message))).isEqualTo(sent);
        }
    }

    @Test
    void theHeaderKeepsItsFormatAndKnowsItsSize() throws Exception {
        Received sent = new Received(FROM, new Identity("ü", 5), 7, 9, new RaftMessage.ReadResponse(1, 2, 3));
        SafeHeader header = RaftWire.encode(TO, sent).getHeader(RaftWire.RAFT);
        byte[] bytes = Util.streamableToByteBuffer(header);
        assertThat(HexFormat.of().formatHex(bytes))
                .isEqualTo("01" + "09" + "0109" + "0000000000000007" + "0000000000000005" + "0002c3bc" + "0101" + "0102"
                        + "0103");
        assertThat(header.serializedSize()).isEqualTo(bytes.length);
    }

    @Test
    void anEntryWithMembersKeepsItsFormat() {
        byte[] command = RaftLog.membersEntry(1, InternalCommand.Type.removeServer, "c", MEMBERS)
                .command();
        assertThat(HexFormat.of().formatHex(command)).isEqualTo("01" + "01000163" + MEMBERS_HEX);
    }

    @Test
    void truncatedMembersAreRefused() {
        byte[] bytes = HexFormat.of().parseHex(MEMBERS_HEX);
        assertThat(Members.fromBytes(bytes)).isEqualTo(MEMBERS);
        for (int length = 0; length < bytes.length; length++) {
            byte[] truncated = Arrays.copyOf(bytes, length);
            assertThatThrownBy(() -> Members.fromBytes(truncated)).isInstanceOf(IllegalArgumentException.class);
        }
    }

    @Test
    void aMessageOfTheUnmodifiedProtocolIsRefused() {
        Message stock = new EmptyMessage(TO).putHeader(RaftWire.ELECTION, new VoteRequest(5));
        assertThatThrownBy(() -> RaftWire.decode(stock)).hasMessageContaining("does not run Elastickv's version");
    }
}
