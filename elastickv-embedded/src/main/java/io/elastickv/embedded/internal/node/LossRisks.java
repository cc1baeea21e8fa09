package io.elastickv.embedded.internal.node;

import io.elastickv.embedded.internal.node.base.Exposure;
import io.elastickv.embedded.internal.node.base.Location;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Explains why the loss of a machine or a zone could lose writes or need an operator. Missing information counts as a
 * risk.
 *
 * @param groups all Raft groups, or none if the cluster has not formed
 * @param recoversSingleGroups whether the log can restore a waiting group although other groups do not wait
 * @param logAwaitsBase whether the log cannot be restored at present, for example because it is being repaired
 */
public record LossRisks(List<Group> groups, boolean recoversSingleGroups, boolean logAwaitsBase) {
    public LossRisks(List<Group> groups, boolean recoversSingleGroups) {
        this(groups, recoversSingleGroups, false);
    }

    /** How the meeting place helps a node's groups after a loss. */
    public enum Help {
        /** The node is not disposable or has no meeting place. */
        NONE,
        /** A waiting group is restored from the log. The node's directory does not follow the rule for pairs. */
        LOG,
        /** In addition, one of two voters can continue alone (ADR 0082). */
        LOG_AND_PAIRS
    }

    /** A voter that is reachable, still has its data, and is not about to leave with that data. */
    public record Voter(String node, Location location, Help help) {}

    /**
     * A group according to its committed configuration.
     *
     * @param voters the number of all voters, including those that are not {@code present}
     */
    public record Group(String name, int voters, List<Voter> present, boolean waits) {

        private boolean has(Help least) {
            return !present.isEmpty() && present.stream().allMatch(voter -> voter.help.compareTo(least) >= 0);
        }

        private boolean isInLog() {
            return waits && has(Help.LOG);
        }
    }

    boolean writesWait() {
        return groups.stream().anyMatch(Group::waits);
    }

    Optional<String> ofMachine() {
        return firstRisk("machine", Location::machine, "Upgrade the node");
    }

    Optional<String> ofZone() {
        long zones = groups.stream()
                .flatMap(group -> group.present.stream())
                .map(voter -> voter.location.zone())
                .filter(zone -> !zone.isEmpty())
                .distinct()
                .count();
        Optional<String> risk = firstRisk("zone", Location::zone, "Set zone on every node");
        // An unreachable voter may be in a second zone.
        boolean complete = groups.stream().allMatch(group -> group.present.size() == group.voters);
        boolean reached = groups.stream().anyMatch(group -> !group.present.isEmpty());
        return reached && (zones == 0 || (zones == 1 && complete && risk.isPresent()))
                ? Optional.of(
                        "No second zone is configured on the voters. Run nodes in three zones, and set zone on each.")
                : risk;
    }

    private Optional<String> firstRisk(String kind, Function<Location, String> domain, String adviceIfUnknown) {
        if (groups.isEmpty()) {
            return Optional.of("The cluster has not formed yet, or this node has not reached it.");
        }
        boolean logHelps = recoversSingleGroups || groups.stream().allMatch(Group::isInLog);
        return groups.stream()
                .filter(group -> logAwaitsBase || !(logHelps && group.isInLog()))
                .flatMap(group -> risk(group, kind, domain, adviceIfUnknown).stream())
                .findFirst();
    }

    private Optional<String> risk(Group group, String kind, Function<Location, String> domain, String adviceIfUnknown) {
        for (Voter voter : group.present) {
            if (domain.apply(voter.location).isEmpty()) {
                return Optional.of(
                        "Node " + voter.node + " does not report its " + kind + ". " + adviceIfUnknown + ".");
            }
        }
        List<Location> locations = group.present.stream().map(Voter::location).toList();
        if (new Exposure(group.voters, locations).survives(domain)
                && (group.voters != 2 || group.has(Help.LOG_AND_PAIRS))) {
            return Optional.empty();
        }
        if (logAwaitsBase && group.isInLog()) {
            return Optional.of("The log in the meeting place cannot restore " + group.name
                    + " until a new base is written. If this lasts, check the nodes' warnings.");
        }
        if (locations.isEmpty() || locations.size() < group.voters) {
            return Optional.of("This node can count on only " + locations.size() + " of " + group.voters + " voters of "
                    + group.name + ". Start the missing nodes, or wait until their replicas are replaced.");
        }
        List<String> names = locations.stream().map(domain).toList();
        String worst = Collections.max(names, Comparator.comparingInt(name -> Collections.frequency(names, name)));
        return Optional.of("The " + kind + " " + worst + " has " + Collections.frequency(names, worst) + " of "
                + group.voters + " voters of " + group.name + ". Use three " + kind + "s and at least three replicas"
                + alternative(group) + ".");
    }

    private String alternative(Group group) {
        if (!group.has(Help.LOG_AND_PAIRS)) {
            return "";
        }
        return ", or set waitForMeetingPlace to ALWAYS on every node"
                + (recoversSingleGroups ? "" : " and let the upgrade to cluster version 6 finish");
    }
}
