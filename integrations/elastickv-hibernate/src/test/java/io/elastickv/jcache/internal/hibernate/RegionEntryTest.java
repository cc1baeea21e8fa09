package io.elastickv.jcache.internal.hibernate;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import java.io.ByteArrayInputStream;
import java.io.ObjectInputStream;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class RegionEntryTest {
    private static final RegionEntry ENTRY = new RegionEntry(1, 2, 3, Bytes.utf8("v"));
    private static final byte[] STORED = HexFormat.of()
            .parseHex("aced00057001" + "0000000000000001" + "0000000000000002" + "0000000000000003" + "76");

    @Test
    void theFormatIsFixed() {
        assertThat(ENTRY.encode().toByteArray()).isEqualTo(STORED);
        assertThat(RegionEntry.decode(Bytes.copyOf(STORED))).isEqualTo(ENTRY);
    }

    @Test
    void earlierReleasesReadAMiss() throws Exception {
        try (var in =
                new ObjectInputStream(new ByteArrayInputStream(ENTRY.encode().toByteArray()))) {
            assertThat(in.readObject()).isNull();
        }
    }

    @Test
    void everyTruncatedOrChangedHeaderIsAMissOrAnotherEntry() {
        for (int i = 0; i < STORED.length - 1; i++) {
            byte[] changed = STORED.clone();
            changed[i]++;
            assertThat(RegionEntry.decode(Bytes.copyOf(STORED, 0, i))).isNull();
            assertThat(RegionEntry.decode(Bytes.copyOf(changed))).isNotEqualTo(ENTRY);
        }
    }
}
