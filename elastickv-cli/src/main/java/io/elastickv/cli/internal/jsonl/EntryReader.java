package io.elastickv.cli.internal.jsonl;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.Base64Variant;
import com.fasterxml.jackson.core.Base64Variants;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import io.elastickv.api.Bytes;
import io.elastickv.api.Limits;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.common.ReservedKeys;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.DateTimeParseException;
import java.time.format.ResolverStyle;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads the entries that {@link EntryWriter} writes. All Unicode encodings, byte order marks and line breaks are
 * accepted. The reader refuses whatever it does not understand, because a misspelled field could otherwise make an
 * entry permanent or put it outside its map. Not thread-safe.
 */
final class EntryReader {

    private static final JsonFactory JSON = JsonFactory.builder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxStringLength(Limits.MAX_VALUE_BYTES)
                    .build())
            .build();
    private static final Base64Variant BASE64 = Base64Variants.MIME_NO_LINEFEEDS.withPaddingAllowed();
    /** Also accepts the offsets that databases and scripts print, such as {@code +01} and {@code +0100}. */
    private static final DateTimeFormatter TIME = new DateTimeFormatterBuilder()
            .append(DateTimeFormatter.ISO_LOCAL_DATE_TIME)
            .parseLenient()
            .appendOffset("+HH", "Z")
            .toFormatter(Locale.ROOT)
            .withResolverStyle(ResolverStyle.STRICT);

    private static final int SMALL_TEXT_CHARS = 8_192;
    private static final String TOO_LARGE = "a key or value is too large; a key has at most " + Limits.MAX_KEY_BYTES
            + " bytes, and a value at most " + Limits.MAX_VALUE_BYTES;
    private static final String NOT_UNICODE =
            "the text is not valid Unicode; save the file as UTF-8, and write binary data as {\"base64\":\"...\"}";

    private final StrictReader text;
    private final JsonParser json;
    private int line = 1;

    /** Creates a reader. The caller must close the stream. */
    EntryReader(InputStream in) throws IOException {
        text = new StrictReader(in);
        json = JSON.createParser(text);
    }

    /** Returns the number of the line on which the last entry began. */
    int line() {
        return line;
    }

    /**
     * Returns the next entry, or null at the end of the input.
     *
     * @throws IllegalArgumentException if the input is invalid. Jackson's exception is never the cause, because its
     *     message quotes the input.
     */
    @Nullable
    Entry next() throws IOException {
        try {
            JsonToken first = json.nextToken();
            if (first == null) {
                return null;
            }
            line = json.currentTokenLocation().getLineNr();
            if (first != JsonToken.START_OBJECT) {
                throw invalid("expected one object on each line, such as {\"key\":\"...\",\"value\":\"...\"}");
            }
            return readEntry();
        } catch (StreamConstraintsException | TooLargeException e) {
            throw invalid(TOO_LARGE);
        } catch (CharacterCodingException | JsonProcessingException e) {
            boolean inEntry = !json.getParsingContext().inRoot();
            if (inEntry && text.isExhausted()) {
                throw invalid("the file ends inside this entry, so it may be truncated");
            }
            boolean undecodable = e instanceof CharacterCodingException;
            if (undecodable || !inEntry) {
                line = json.currentLocation().getLineNr();
            }
            throw invalid(
                    undecodable ? NOT_UNICODE : "the entry is not valid JSON; check its quotes, commas and braces");
        }
    }

    private Entry readEntry() throws IOException {
        byte[] prefix = {};
        byte[] key = null;
        byte[] value = null;
        Instant expiresAt = null;
        Set<String> seen = new HashSet<>();
        for (String field = json.nextFieldName(); field != null; field = json.nextFieldName()) {
            boolean absent = json.nextToken() == JsonToken.VALUE_NULL;
            switch (field) {
                case "map" -> prefix = absent ? prefix : readMapPrefix();
                case "key" -> key = absent ? null : readBytes(field);
                case "value" -> value = absent ? null : readBytes(field);
                case "expiresAt" -> expiresAt = absent ? null : readTime();
                default -> throw invalid("the entry has an unknown field; use only map, key, value and expiresAt");
            }
            if (!seen.add(field)) {
                throw invalid("the entry has the field " + field + " twice; remove one of them");
            }
        }
        if (key == null || value == null) {
            throw invalid("the entry needs the field " + (key == null ? "key" : "value"));
        }
        return new Entry(storeKey(prefix, key), UnsafeBytes.wrap(value), expiresAt);
    }

    private Bytes storeKey(byte[] prefix, byte[] key) {
        int length = prefix.length + key.length;
        if (length == 0 || length > Limits.MAX_KEY_BYTES) {
            throw invalid(length == 0 ? "a key outside a map must not be empty" : TOO_LARGE);
        }
        byte[] storeKey = ByteBuffer.allocate(length).put(prefix).put(key).array();
        if (ReservedKeys.isSystem(storeKey)) {
            throw invalid("the key is reserved for the cluster's own data; remove the entry");
        }
        return UnsafeBytes.wrap(storeKey);
    }

    private byte[] readMapPrefix() throws IOException {
        String name = json.hasToken(JsonToken.VALUE_STRING) ? new String(readText(), UTF_8) : "";
        if (!Entry.isMapName(name)) {
            throw invalid("map must be a string of 1 to " + Entry.MAX_MAP_NAME_LENGTH + " characters");
        }
        return ReservedKeys.mapPrefix(name);
    }

    private Instant readTime() throws IOException {
        try {
            return Instant.ofEpochMilli(
                    TIME.parse(json.getText().replace(' ', 'T'), Instant::from).toEpochMilli());
        } catch (DateTimeParseException | ArithmeticException e) {
            throw invalid("expiresAt must be a time with an offset, such as \"2027-01-31T09:30:00Z\"");
        }
    }

    private byte[] readBytes(String field) throws IOException {
        if (json.currentToken().isScalarValue()) {
            return readText(); // A number is stored as written, which is also the format of Codecs.int64().
        }
        if (json.hasToken(JsonToken.START_OBJECT)
                && "base64".equals(json.nextFieldName())
                && json.nextToken() == JsonToken.VALUE_STRING) {
            byte[] bytes = readBase64(field);
            if (json.nextToken() == JsonToken.END_OBJECT) {
                return bytes;
            }
        }
        throw invalid(field + " must be a string or {\"base64\":\"...\"}; put a JSON document into a string");
    }

    private byte[] readText() throws IOException {
        int length = json.getTextLength();
        if (length <= SMALL_TEXT_CHARS) {
            ByteBuffer encoded = UTF_8.newEncoder().encode(CharBuffer.wrap(json.getText()));
            byte[] bytes = new byte[encoded.remaining()];
            encoded.get(bytes);
            return bytes;
        }
        // A large value is encoded in pieces, which saves the memory for a string.
        LimitedBuffer bytes = new LimitedBuffer(Math.min(length, Limits.MAX_VALUE_BYTES));
        try (Writer encoder = new OutputStreamWriter(bytes, UTF_8.newEncoder())) {
            json.getText(encoder);
        }
        return bytes.take();
    }

    private byte[] readBase64(String field) throws IOException {
        LimitedBuffer bytes = new LimitedBuffer(32);
        try {
            json.readBinaryValue(BASE64, bytes);
        } catch (IllegalArgumentException e) {
            throw invalid(field + " is not valid Base64");
        }
        return bytes.take();
    }

    private IllegalArgumentException invalid(String problem) {
        return new IllegalArgumentException("line " + line + ": " + problem);
    }

    /** Collects at most the bytes of the largest value. */
    private static final class LimitedBuffer extends ByteArrayOutputStream {
        LimitedBuffer(int capacity) {
            super(capacity);
        }

        @Override
        @SuppressWarnings("UnsynchronizedOverridesSynchronized") // Only one thread uses the buffer.
        public void write(byte[] bytes, int offset, int length) {
            if (length > Limits.MAX_VALUE_BYTES - count) {
                throw new TooLargeException();
            }
            super.write(bytes, offset, length);
        }

        byte[] take() {
            return count == buf.length ? buf : toByteArray();
        }
    }

    private static final class TooLargeException extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }
}
