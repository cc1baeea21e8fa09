package io.elastickv.cli.internal.jsonl;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.SerializableString;
import com.fasterxml.jackson.core.io.CharacterEscapes;
import com.fasterxml.jackson.core.io.SerializedString;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.common.ReservedKeys;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/** Writes entries as lines of UTF-8. Text stays readable, and other bytes are written as Base64. Not thread-safe. */
final class EntryWriter {

    private final JsonGenerator json;
    private final CharsetDecoder decoder = UTF_8.newDecoder();
    private final CharBuffer decoded = CharBuffer.allocate(8_192);

    EntryWriter(OutputStream out) throws IOException {
        json = new JsonFactory()
                .createGenerator(new OutputStreamWriter(out, UTF_8))
                .setCharacterEscapes(new InvisibleCharacters())
                .setRootValueSeparator(null);
    }

    /** Returns the name of the map to which a key of the store belongs, or null for a key outside the maps. */
    static @Nullable String mapOf(byte[] key) {
        if (!ReservedKeys.isOfMap(key) || ReservedKeys.groupLength(key) == 0) {
            return null;
        }
        String name = ReservedKeys.mapName(key);
        // A raw key can resemble the key of a map entry, although no name leads to its prefix.
        return Entry.isMapName(name) && ReservedKeys.startsWith(key, ReservedKeys.mapPrefix(name)) ? name : null;
    }

    void write(Entry entry) throws IOException {
        byte[] key = UnsafeBytes.array(entry.key());
        String map = mapOf(key);
        json.writeStartObject();
        if (map != null) {
            json.writeStringField("map", map);
        }
        writeBytes("key", map == null ? key : Arrays.copyOfRange(key, ReservedKeys.groupLength(key), key.length));
        writeBytes("value", UnsafeBytes.array(entry.value()));
        if (entry.expiresAt() != null) {
            json.writeStringField("expiresAt", entry.expiresAt().toString());
        }
        json.writeEndObject();
        json.writeRaw('\n');
    }

    private void writeBytes(String field, byte[] bytes) throws IOException {
        json.writeFieldName(field);
        if (!isText(bytes)) {
            json.writeStartObject();
            json.writeBinaryField("base64", bytes);
            json.writeEndObject();
        } else if (bytes.length <= decoded.capacity()) {
            json.writeString(new String(bytes, UTF_8));
        } else {
            // A large value is decoded in pieces, because a string would need up to twice the value's memory.
            json.writeString(new InputStreamReader(new ByteArrayInputStream(bytes), UTF_8), -1);
        }
    }

    /** Returns whether bytes are UTF-8 without a zero byte. Binary numbers are often valid UTF-8, but contain zeros. */
    private boolean isText(byte[] bytes) {
        for (byte each : bytes) {
            if (each == 0) {
                return false;
            }
        }
        ByteBuffer input = ByteBuffer.wrap(bytes);
        decoder.reset();
        CoderResult result;
        do {
            result = decoder.decode(input, decoded.clear(), true);
        } while (result.isOverflow());
        return !result.isError();
    }

    void flush() throws IOException {
        json.flush();
    }

    /** Also escapes the characters that editors remove or treat as line breaks, and that terminals obey. */
    private static final class InvisibleCharacters extends CharacterEscapes {
        private static final long serialVersionUID = 1L;

        @Override
        public int[] getEscapeCodesForAscii() {
            return standardAsciiEscapesForJSON();
        }

        @Override
        public @Nullable SerializableString getEscapeSequence(int character) {
            return Character.isISOControl(character)
                            || character == 0x2028
                            || character == 0x2029
                            || character == 0xfeff
                    ? new SerializedString("\\u" + HexFormat.of().toHexDigits((char) character))
                    : null;
        }
    }
}
