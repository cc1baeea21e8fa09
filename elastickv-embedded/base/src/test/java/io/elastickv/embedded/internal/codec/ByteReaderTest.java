package io.elastickv.embedded.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ByteReaderTest {

    private record Sample(boolean flag, int small, long number, String text, List<String> names) implements Writable {
        static Sample of(Random random) {
            return new Sample(
                    random.nextBoolean(),
                    random.nextInt(1 << 16),
                    random.nextLong() >> random.nextInt(64),
                    "\0é" + (char) random.nextInt(),
                    Collections.nCopies(random.nextInt(3), "ü" + random.nextInt()));
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putByte(1).putBoolean(flag).putShort(small).putZigzag(number).putText(text);
            out.putInt(names.size()).putEach(names, out::putUtf8);
        }

        static Sample decode(byte[] bytes) {
            return ByteReader.decode(
                    "sample",
                    bytes,
                    in -> new Sample(
                            in.expectVersion(1).getBoolean(),
                            in.getShort(),
                            in.getZigzag(),
                            in.getText(),
                            in.getList(in.getInt(), in::getUtf8)));
        }
    }

    @Test
    void whatIsWrittenIsReadAndNoOtherLengthIs() {
        Random random = new Random(1);
        for (int i = 0; i < 2_000; i++) {
            Sample sample = Sample.of(random);
            byte[] bytes = ByteWriter.encode(sample);
            assertThat(Sample.decode(bytes)).isEqualTo(sample);
            byte[] cut = Arrays.copyOf(bytes, random.nextInt(bytes.length));
            assertThatThrownBy(() -> Sample.decode(cut)).hasMessageStartingWith("sample: cut short");
            assertThatThrownBy(() -> Sample.decode(Arrays.copyOf(bytes, bytes.length + 1)))
                    .hasMessage("sample: 1 bytes too many");
        }
    }

    @Test
    void damageLeadsToTheStatedExceptionOnly() {
        Random random = new Random(2);
        int refused = 0;
        for (int i = 0; i < 20_000; i++) {
            byte[] bytes = ByteWriter.encode(Sample.of(random));
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            try {
                assertThat(Sample.decode(bytes).names()).hasSizeLessThan(bytes.length);
            } catch (MalformedMessageException e) {
                refused++;
            }
        }
        assertThat(refused).isGreaterThan(5_000);
    }

    @Test
    void whatDoesNotFitItsFieldIsNotWritten() {
        assertThatIllegalArgumentException().isThrownBy(() -> ByteWriter.encode(out -> out.putShort(1 << 16)));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ByteWriter.encode(out -> out.putText("é".repeat(40_000))));
    }
}
