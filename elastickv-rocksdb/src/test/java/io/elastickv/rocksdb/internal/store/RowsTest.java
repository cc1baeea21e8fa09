package io.elastickv.rocksdb.internal.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.HexFormat;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Pins the bytes that docs/formats/disk.md describes. */
class RowsTest {

    /** The CRC-32C of this key is e3069283. */
    private static final byte[] KEY = "123456789".getBytes(UTF_8);

    private static final String KEY_HEX = "313233343536373839";

    @Test
    void theKeysOfRowsHaveTheDocumentedLayout() {
        Map<Rows, byte[]> rows = Map.of(
                Rows.VALUE,
                Rows.VALUE.row(0x3ffe, KEY),
                Rows.INFO,
                Rows.INFO.row(0x3ffe, KEY),
                Rows.EXPIRY,
                Rows.expiryRow(0x3ffe, 0x102, KEY),
                Rows.HASH,
                Rows.hashRow(0x3ffe, KEY));

        assertThat(rows.get(Rows.VALUE)).isEqualTo(hex("3ffe 00" + KEY_HEX));
        assertThat(rows.get(Rows.INFO)).isEqualTo(hex("3ffe 01" + KEY_HEX));
        assertThat(rows.get(Rows.EXPIRY)).isEqualTo(hex("3ffe 02 0000000000000102" + KEY_HEX));
        assertThat(rows.get(Rows.HASH)).isEqualTo(hex("3ffe 03 00 e30692" + KEY_HEX));
        assertThat(Rows.hashRow(1, HiddenKeys.PAGE, 7, KEY)).isEqualTo(hex("0001 03 10 000007" + KEY_HEX));
        assertThat(Rows.ORDER.row(MapOrder.SLOT, KEY)).isEqualTo(hex("4000 04" + KEY_HEX));
        rows.forEach((kind, row) -> assertThat(kind.keyOf(row)).isEqualTo(KEY));
    }

    @Test
    void theValuesOfRowsHaveTheDocumentedLayout() {
        StoredValue entry = new StoredValue(hex("abcd"), 300, 5);
        byte[] value = hex("000000000000012c 0000000000000005 abcd");
        byte[] info = hex("ac02 05 02");

        assertThat(Rows.encode(entry)).isEqualTo(value);
        assertThat(Rows.encode(Rows.decodeValue(value))).isEqualTo(value);
        assertThat(Rows.encode(EntryInfo.of(entry))).isEqualTo(info);
        assertThat(Rows.decodeInfo(info)).isEqualTo(new EntryInfo(300, 5, 2));
    }

    private static byte[] hex(String text) {
        return HexFormat.of().parseHex(text.replace(" ", ""));
    }
}
