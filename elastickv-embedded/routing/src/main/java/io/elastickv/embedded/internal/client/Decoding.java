package io.elastickv.embedded.internal.client;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.CodecException;
import java.util.Objects;
import java.util.function.Supplier;

/** Calls the application's codecs to decode stored bytes. */
public final class Decoding {

    private Decoding() {}

    /**
     * Decodes bytes, and reports every failure of the codec as a {@link CodecException}. Errors are included, because
     * bytes of another format can make a codec allocate a huge array, recurse without end or load a missing class. The
     * codec's exception is not attached, because its message may contain the user's value.
     *
     * @param subject describes the bytes, and starts the message of the exception
     */
    public static <T> T decode(Codec<T> codec, Bytes bytes, Supplier<String> subject) {
        try {
            return Objects.requireNonNull(codec.decode(bytes));
        } catch (Throwable e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new CodecException(subject.get() + " cannot be read as " + codec.typeName() + " (" + bytes.length()
                    + " bytes, " + cause.getClass().getSimpleName() + ")");
        }
    }
}
