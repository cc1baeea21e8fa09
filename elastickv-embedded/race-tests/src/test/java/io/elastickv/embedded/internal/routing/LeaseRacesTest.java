package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Races lease reads against the event loop that changes the leases and the data. */
@Tag("ci")
@Tag("races")
final class LeaseRacesTest {
    private static final boolean EXTENDED = Boolean.getBoolean("test.allSeeds");
    private static final int INTERLEAVINGS = EXTENDED ? 600 : 150;

    private static final List<Race> SHARD_RACES = List.of(
            new Race("receiveWrite commit apply", "readFirst readSecond", "expectLease"),
            new Race("receiveWrite commit apply", "readBoth"),
            new Race("receiveWrite commit apply", "readSnapshot"),
            new Race("receiveWrite commit apply", "readState"),
            new Race("receiveClear commit apply", "readFirst", "expectLease"),
            new Race("receiveExpiry commit apply", "readFirst", "expectLease"),
            new Race("receiveHandover writeElsewhere apply", "readFirst"),
            new Race("rescueFirstKey", "readFirst"),
            new Race("revoke writeElsewhere receiveLastWrite acquire", "readFirst", "apply expectLease"),
            new Race("passLeaseTime writeIfNodeLeaseEnded", "renewNodeLease readFirst"));

    private static final String REFRESH = "writeKeys fetch deliverAnswer deliverAnswer";

    private static final List<Race> KEY_RACES = List.of(
            new Race(REFRESH, "readBoth", "expectLease"),
            new Race("writeKeys", "readFirst"),
            new Race("writeSlot fetch writeKeys deliverAnswer", "readFirst"),
            new Race("revoke", "readFirst"),
            new Race("returnNodeLease writeIfNodeLeaseEnded", "renewNodeLease readFirst"));

    @Test
    void readsUnderAShardLeaseAreLinearizable() {
        Race.explore(ShardLeaseRace.class, SHARD_RACES, INTERLEAVINGS);
    }

    @Test
    void readsUnderAKeyLeaseAreLinearizable() {
        Race.explore(KeyLeaseRace.class, KEY_RACES, INTERLEAVINGS);
    }

    @Test
    void aCommitBeforeTheKeysAreMarkedIsFound() {
        List<Race> planted = List.of(new Race("writeElsewhere receiveLastWrite", "readFirst"));
        assertThatThrownBy(() -> Race.explore(ShardLeaseRace.class, planted, INTERLEAVINGS))
                .hasMessageContaining("stale read");
    }

    @Test
    void aReadOfTwoKeysWithoutASecondPassIsFound() {
        List<Race> planted = List.of(new Race(REFRESH, "readBothInOnePass"));
        assertThatThrownBy(() -> Race.explore(KeyLeaseRace.class, planted, INTERLEAVINGS))
                .hasMessageContaining("torn read");
    }
}
