package io.elastickv.embedded.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import org.junit.jupiter.api.Test;

final class VarintsTest {

    @Test
    void agreesWithByteWriterAtEveryLength() {
        for (int bits = 0; bits < Long.SIZE; bits++) {
            for (long value : new long[] {(1L << bits) - 1, 1L << bits}) {
                byte[] bytes = new byte[1 + Varints.sizeOf(value)];
                assertThat(Varints.put(bytes, 1, value)).isEqualTo(bytes.length);
                assertThat(bytes)
                        .isEqualTo(ByteWriter.encode(out -> out.putByte(0).putVarint(value)));
                assertThat(Varints.end(bytes, 1)).isEqualTo(bytes.length);
                assertThat(Varints.get(bytes, 1)).isEqualTo(value < 0 ? -1 : value);
                assertThat(Varints.get(Arrays.copyOf(bytes, bytes.length - 1), 1))
                        .isEqualTo(-1);
            }
        }
    }
}
