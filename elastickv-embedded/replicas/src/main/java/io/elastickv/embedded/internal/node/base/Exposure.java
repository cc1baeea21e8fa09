package io.elastickv.embedded.internal.node.base;

import java.util.Collections;
import java.util.List;
import java.util.function.Function;

/**
 * The rule that says when a group must wait for the meeting place (ADR 0096).
 *
 * @param voters the number of the group's voters
 * @param staying the locations of the voters that are not about to leave
 */
public record Exposure(int voters, List<Location> staying) {
    /** Returns whether the loss of one machine, or of one zone if zones count, would leave too few voters. */
    public boolean mustWait(boolean zonesCount) {
        return !survives(Location::machine) || (zonesCount && !survives(Location::zone));
    }

    /** Returns whether enough voters remain after the loss of any one of the domains. */
    public boolean survives(Function<Location, String> domain) {
        List<String> names = staying.stream().map(domain).toList();
        int most = names.stream()
                .mapToInt(name -> name.isEmpty() ? 1 : Collections.frequency(names, name))
                .max()
                .orElse(0);
        return suffice(staying.size() - most, voters);
    }

    /** Returns whether the remaining voters are a majority, or one of a pair. They then have all committed entries. */
    public static boolean suffice(int remaining, int voters) {
        return 2 * remaining > voters || (voters == 2 && remaining == 1);
    }
}
