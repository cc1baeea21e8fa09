package io.elastickv.api;

import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A running node in the {@linkplain Members list of members}. Two instances are equal if their IDs are equal, so a
 * member remains usable as a key when its attributes change.
 *
 * @param name the name of the node
 * @param id the unique ID of this membership. A node gets a new ID when it restarts, and when it joins again after it
 *     was removed from the list.
 * @param attributes an unmodifiable snapshot of the node's attributes
 */
public record ClusterMember(String name, String id, Map<String, String> attributes) {
    /**
     * Creates the description of a member.
     *
     * @param name the name of the node
     * @param id the unique ID of this membership
     * @param attributes the attributes, which are copied
     */
    public ClusterMember {
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(id, "id");
        attributes = Collections.unmodifiableMap(new TreeMap<>(attributes));
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ClusterMember member && id.equals(member.id);
    }

    @Override
    public int hashCode() {
        return id.hashCode();
    }
}
