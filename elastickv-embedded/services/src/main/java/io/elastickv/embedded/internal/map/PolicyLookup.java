package io.elastickv.embedded.internal.map;

import io.elastickv.api.MapPolicy;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** Asks the function from the builder for the policies of the maps that the application opens. Thread-safe. */
public final class PolicyLookup {
    private final Function<String, Optional<MapPolicy>> function;
    private final MapPolicies policies;
    private final Map<String, MapPolicy> found = new ConcurrentHashMap<>();

    public PolicyLookup(Function<String, Optional<MapPolicy>> function, MapPolicies policies) {
        this.function = function;
        this.policies = policies;
    }

    /**
     * Prepares for a registered function's access to a map. The caller may have opened the map on another node, which
     * has not stored the policy yet. This node stores nothing, because that could undo a later {@code setPolicy}.
     */
    public void usedByFunction(String map) {
        if (!policies.provisional.containsKey(map)) {
            function.apply(map).ifPresent(policy -> policies.provisional.putIfAbsent(map, MapRule.of(map, policy)));
        }
    }

    /** Returns when the map's policy is in force on this node, also if another thread opens the map concurrently. */
    public void opened(String map) {
        if (!found.containsKey(map)) {
            function.apply(map)
                    .ifPresent(policy -> found.computeIfAbsent(map, any -> {
                        policies.configure(map, policy);
                        return policy;
                    }));
        }
    }
}
