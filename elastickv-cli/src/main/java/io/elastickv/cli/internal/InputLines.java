package io.elastickv.cli.internal;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PushbackInputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the lines of a pipe or a file without replacing any character. The input is UTF-16 if it starts with that
 * encoding's byte order mark. Otherwise a line is read as UTF-8, and failing that in the encoding of the locale. Not
 * thread-safe.
 */
final class InputLines {

    private static final String BYTE_ORDER_MARK = "\ufeff";

    private final BufferedReader reader;
    private final boolean wide;
    private final Charset locale;
    private int number;

    /** Creates a reader. This constructor blocks until the first byte arrives or the input ends. */
    InputLines(InputStream input, Charset locale) throws IOException {
        PushbackInputStream in = new PushbackInputStream(input, 2);
        byte[] start = in.readNBytes(2);
        in.unread(start);
        this.wide = List.of("\u00ff\u00fe", "\u00fe\u00ff").contains(new String(start, ISO_8859_1));
        this.locale = locale;
        // ISO 8859-1 maps each byte to one character, so each line can be decoded, or refused, on its own.
        this.reader = new BufferedReader(
                wide ? new InputStreamReader(in, UTF_16.newDecoder()) : new InputStreamReader(in, ISO_8859_1));
    }

    /** Returns the number of the line that was read last, starting at 1. */
    int number() {
        return number;
    }

    /**
     * Returns the next line without its line break and byte order mark, or null at the end of the input.
     *
     * @throws IllegalArgumentException if the line is not valid text; the next call returns the following line
     */
    @Nullable
    String next() throws IOException {
        String line = reader.readLine();
        if (line == null) {
            return null;
        }
        number++;
        String text = wide ? line : decode(line.getBytes(ISO_8859_1));
        // Concatenated files have a byte order mark at the start of later lines too.
        return text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
    }

    private String decode(byte[] bytes) {
        for (Charset charset : List.of(UTF_8, locale)) {
            try {
                return charset.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
            } catch (CharacterCodingException e) {
                // Try the next encoding.
            }
        }
        throw new IllegalArgumentException("the text is not valid UTF-8; convert the input to UTF-8, or store binary"
                + " values with put --value-file");
    }
}
