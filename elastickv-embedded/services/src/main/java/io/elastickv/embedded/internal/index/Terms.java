package io.elastickv.embedded.internal.index;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of an index's function for one entry.
 *
 * @param bytes the distinct terminated terms in ascending order, or the message of a failure
 * @param omission explains why a term of the entry could not be encoded, or is null
 */
record Terms(byte[] bytes, boolean failed, @Nullable String omission) {

    static final Terms NONE = new Terms(new byte[0], false);

    Terms(byte[] bytes, boolean failed) {
        this(bytes, failed, null);
    }

    static Terms failure(String message) {
        return new Terms(message.getBytes(UTF_8), true);
    }

    String message() {
        return new String(bytes, UTF_8);
    }

    boolean omitsTerm() {
        return omission != null;
    }

    /** Returns whether an index has nothing to remember about the entry. */
    boolean isEmpty() {
        return bytes.length == 0 && !omitsTerm();
    }

    boolean isSame(Terms other) {
        return failed == other.failed && omitsTerm() == other.omitsTerm() && Arrays.equals(bytes, other.bytes);
    }

    /** Returns the terminated terms in ascending order. A failure has none. */
    List<byte[]> list() {
        List<byte[]> terms = new ArrayList<>(1);
        int offset = 0;
        while (!failed && offset < bytes.length) {
            int end = Rows.end(bytes, offset);
            terms.add(Arrays.copyOfRange(bytes, offset, end));
            offset = end;
        }
        return terms;
    }
}
