package io.elastickv.embedded.internal.common;

import io.elastickv.api.ClusterEvent;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The rules for the attributes that nodes publish. */
public final class NodeAttributes {
    private static final int MAX_LENGTH = 256;
    private static final int MAX_COUNT = 64;
    private static final String LIBRARY_PREFIX = "elastickv.";

    private NodeAttributes() {}

    /** Returns the reason why an attribute cannot be added to the existing ones, or null if it can. */
    public static @Nullable String problem(
            Map<String, String> existing, @Nullable String name, @Nullable String value) {
        if (name == null || name.length() > MAX_LENGTH) {
            return describe("attribute name", name);
        } else if (value == null || value.length() > MAX_LENGTH) {
            return describe("attribute value", value);
        } else if (!existing.containsKey(name) && countInSameGroup(name, existing) >= MAX_COUNT) {
            return "attribute " + name + ": a node has at most " + MAX_COUNT + " attributes";
        }
        return null;
    }

    /** The library's attributes are counted separately, so that they never take the place of the application's. */
    private static long countInSameGroup(String name, Map<String, String> existing) {
        boolean ofLibrary = name.startsWith(LIBRARY_PREFIX);
        return existing.keySet().stream()
                .filter(other -> other.startsWith(LIBRARY_PREFIX) == ofLibrary)
                .count();
    }

    private static String describe(String field, @Nullable String text) {
        return text == null
                ? field + " must not be null"
                : field + " has " + text.length() + " characters: must have at most " + MAX_LENGTH;
    }

    /** Returns the event for a change of a node's attributes, unless only the library's own attributes differ. */
    public static Optional<ClusterEvent> change(String node, Map<String, String> before, Map<String, String> now) {
        return before.equals(now) || ofApplication(before).equals(ofApplication(now))
                ? Optional.empty()
                : Optional.of(new ClusterEvent.AttributesChanged(node, ofApplication(now)));
    }

    private static Map<String, String> ofApplication(Map<String, String> attributes) {
        Map<String, String> copy = new TreeMap<>(attributes);
        copy.keySet().removeIf(name -> name.startsWith(LIBRARY_PREFIX));
        return Collections.unmodifiableMap(copy);
    }
}
