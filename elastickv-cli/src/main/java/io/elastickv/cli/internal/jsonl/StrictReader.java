package io.elastickv.cli.internal.jsonl;

import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;

/**
 * Decodes JSON text, and reports malformed bytes only after the text before them has been read. An
 * {@code InputStreamReader} would fail while it reads ahead, so the error would name an earlier line. Not thread-safe.
 */
final class StrictReader extends Reader {

    private final InputStream in;
    private final CharsetDecoder decoder;
    private final ByteBuffer bytes = ByteBuffer.allocate(8_192).limit(0);
    private final CharBuffer chars = CharBuffer.allocate(8_192).limit(0);
    private boolean ended;
    private boolean exhausted;
    private char previous = '\n';

    StrictReader(InputStream in) throws IOException {
        this.in = in;
        fill();
        decoder = Charset.forName(encoding(bytes.remaining() < 4 ? -1 : bytes.getInt(0)))
                .newDecoder();
    }

    /** JSON starts with a byte order mark or an ASCII character, so the first four bytes show the encoding. */
    private static String encoding(int head) {
        if (head >>> 16 == 0 || (head & 0xFFFF) == 0) {
            return head >>> 16 == 0 ? "UTF-32BE" : "UTF-32LE";
        }
        if (head >>> 16 == 0xFEFF || head >>> 24 == 0) {
            return "UTF-16BE";
        }
        return head >>> 16 == 0xFFFE || (head & 0xFF0000) == 0 ? "UTF-16LE" : "UTF-8";
    }

    @Override
    public int read(char[] target, int offset, int length) throws IOException {
        while (!chars.hasRemaining()) {
            CoderResult result = decoder.decode(bytes, chars.clear(), ended);
            if (chars.flip().hasRemaining()) {
                blankByteOrderMarks();
            } else if (result.isError()) {
                exhausted = ended; // Only the start of a character can be left over at the end of the input.
                result.throwException();
            } else if (ended) {
                exhausted = true;
                return -1;
            } else {
                fill();
            }
        }
        int count = Math.min(length, chars.remaining());
        chars.get(target, offset, count);
        return count;
    }

    /** Returns whether the caller has tried to read beyond the last complete character. */
    boolean isExhausted() {
        return exhausted;
    }

    /** Concatenated files have a mark at the start of later lines too. A JSON string cannot span lines. */
    private void blankByteOrderMarks() {
        for (int i = 0; i < chars.limit(); i++) {
            char current = chars.get(i);
            if (current == '\ufeff' && (previous == '\n' || previous == '\r')) {
                chars.put(i, ' ');
            } else {
                previous = current;
            }
        }
    }

    private void fill() throws IOException {
        bytes.compact();
        int count = in.readNBytes(bytes.array(), bytes.position(), bytes.remaining());
        ended = count == 0;
        bytes.position(bytes.position() + count).flip();
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
