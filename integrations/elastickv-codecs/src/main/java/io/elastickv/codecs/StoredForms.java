package io.elastickv.codecs;

import io.elastickv.api.Bytes;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads JSON that may have been written with or without the annotations of Jackson 3. The stored bytes do not say which
 * form they have, and a custom deserializer may read the wrong form without an error. For example, a deserializer that
 * expects cents reads 12.50 as 0.12.
 *
 * <p>This class therefore reads both forms, writes both results again, and checks which writer reproduces the stored
 * JSON. The annotations apply unless the JSON shows that it was written without them.
 *
 * @param annotated the codec that applies the annotations of Jackson 3
 * @param legacy the codec that ignores those annotations, as release 0.1.0 did
 */
record StoredForms<T>(JsonCodec<T> annotated, JsonCodec<T> legacy) {
    private static final Set<String> UNSET = Set.of("", "null", "0", "0.0", "false");

    T decode(Bytes bytes) {
        T value = annotated.decode(bytes);
        byte[] stored = bytes.toByteArray();
        byte[] rewritten = attempt(() -> annotated.write(value));
        if (Arrays.equals(rewritten, stored)) {
            return value;
        }
        T plain = attempt(() -> legacy.decode(bytes));
        return plain != null && isLegacy(stored, value, plain) ? plain : value;
    }

    /**
     * Compares the forms leaf by leaf, so that a property which the class has gained or lost since the write has no
     * influence.
     *
     * @param value the result of reading with the annotations
     * @param plain the result of reading without the annotations
     */
    private boolean isLegacy(byte[] json, T value, T plain) {
        if (Arrays.equals(attempt(() -> legacy.write(plain)), attempt(() -> legacy.write(value)))) {
            return false;
        }
        Map<String, String> stored = Jackson3Adapter.leaves(json);
        Map<String, String> legacyOfPlain = leaves(() -> legacy.write(plain));
        Map<String, String> legacyOfValue = leaves(() -> legacy.write(value));
        Map<String, String> annotatedOfValue = leaves(() -> annotated.write(value));
        // An encrypting serializer may write a different text each time, and so can reproduce nothing.
        Map<String, String> repeated = leaves(() -> annotated.write(value));
        Map<String, String> annotatedOfPlain = leaves(() -> annotated.write(plain));
        Map<String, String> afterSecondRead = leaves(() -> annotated.write(annotated.readBack(annotated.write(value))));
        int votesForLegacy = 0;
        for (Map.Entry<String, String> leaf : stored.entrySet()) {
            String path = leaf.getKey();
            String text = leaf.getValue();
            String again = annotatedOfValue.getOrDefault(path, "");
            if (!text.equals(legacyOfPlain.get(path))) {
                votesForLegacy -= text.equals(again) ? 1 : 0;
            } else if (!text.equals(again) && !text.equals(legacyOfValue.get(path))) {
                // Only the legacy form reproduces the leaf. If both forms would write the leaf, the deserializer has
                // changed it. A deserializer that trims or rounds a value should apply. A deserializer that drops the
                // value, or changes the value on every read, has misread the leaf.
                if (!again.equals(repeated.getOrDefault(path, ""))) {
                    votesForLegacy--;
                } else if (!text.equals(annotatedOfPlain.get(path))
                        || isDropped(text, again)
                        || !again.equals(afterSecondRead.getOrDefault(path, ""))) {
                    votesForLegacy++;
                }
            }
        }
        if (votesForLegacy != 0) {
            return votesForLegacy > 0;
        }
        // A class with @JsonAnySetter reproduces any property, but then writes its renamed properties in addition.
        return stored.equals(legacyOfPlain)
                && !stored.keySet().containsAll(annotatedOfValue.keySet())
                && !stored.keySet().containsAll(annotatedOfPlain.keySet());
    }

    /** Returns whether a leaf with content has become the value of a field that was never set. */
    private static boolean isDropped(String stored, String rewritten) {
        return UNSET.contains(rewritten) && !stored.matches("null|\"\\s*");
    }

    private static Map<String, String> leaves(Supplier<byte[]> writer) {
        Map<String, String> leaves = attempt(() -> Jackson3Adapter.leaves(writer.get()));
        return leaves != null ? leaves : Map.of();
    }

    /** Returns null if the step fails, which is to be expected of an object that was read in the wrong form. */
    private static <R> @Nullable R attempt(Supplier<R> step) {
        try {
            return step.get();
        } catch (RuntimeException e) {
            return null;
        }
    }
}
