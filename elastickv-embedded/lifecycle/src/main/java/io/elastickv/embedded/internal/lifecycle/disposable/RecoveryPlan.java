package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Instance;
import io.elastickv.embedded.internal.lifecycle.disposable.SurvivorReport.Replica;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.Position;
import io.elastickv.embedded.internal.node.base.Exposure;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.raft.EntryId;
import io.elastickv.embedded.internal.raft.core.model.Candidacy;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.Pair;
import io.elastickv.embedded.internal.replicas.replica.Rebuild;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Judges each group by one survey of the survivors and by the shipped log (ADR 0096). Pure and immutable. */
final class RecoveryPlan {
    /** More than the changes that a provable group can have begun without a trace. */
    private static final long VERSION_GAP = 100;
    /** More than the elections that the lost replicas can have announced. */
    private static final long TERM_GAP = 100;

    /**
     * What a node has found out after it has read the record.
     *
     * @param members the first digits of the directories that the node takes for members
     * @param connected the first digits of the directories that the node reaches
     * @param positions the groups in the log, or none if the log is damaged or belongs to another cluster
     * @param restorable whether the log has a base for the positions
     * @param waitingAlone the winners of verdicts that have promised to wait as the only voter
     */
    record Evidence(
            List<SurvivorReport> reports,
            Set<String> members,
            Set<String> connected,
            Map<Integer, Position> positions,
            boolean restorable,
            Set<String> waitingAlone) {}

    /**
     * A group whose replicas can elect no leader.
     *
     * @param proven whether the source has every committed entry
     * @param holders the IDs of the nodes whose replicas are the source, or none
     * @param inLog whether the shipped log can be the source
     * @param version the version for a configuration that outranks all earlier ones
     * @param replicas the states from which this judgment was derived
     */
    record Need(
            int group,
            boolean proven,
            List<String> holders,
            boolean inLog,
            long version,
            long term,
            List<Candidacy> replicas) {
        boolean hasSource() {
            return inLog || !holders.isEmpty();
        }
    }

    /** The record as it was before the evidence was gathered. */
    final ClusterRecord basis;

    final Evidence evidence;
    final List<Need> needs = new ArrayList<>();
    /** The groups that have no leader, but may get one without a further decision. */
    final Set<Integer> pending = new TreeSet<>();
    /** The directories that may hold replicas, and have neither reported nor been dismissed. */
    final Set<String> absent = new TreeSet<>();

    private final Set<String> reporters = new TreeSet<>();
    /** Whether one of the groups so far may still apply a split, and thereby create the replicas of a later group. */
    private boolean maySplit;

    /** Whether shards have been split or merged since the end of the log. */
    private final boolean reshaped;

    RecoveryPlan(ClusterRecord basis, Evidence evidence) {
        this.basis = basis;
        this.evidence = evidence;
        Set<Integer> groups = new TreeSet<>(evidence.positions.keySet());
        // A marked group commits only shipped entries, so the log knows every shard that was split off from it.
        boolean logHasAllGroups = evidence.restorable
                && groups.contains(Catalog.GROUP)
                && evidence.positions.values().stream().allMatch(Position::marked);
        for (SurvivorReport report : evidence.reports) {
            reporters.add(report.directory());
            groups.addAll(report.replicas().keySet());
            // The survivors' copies of the catalog may not show yet that a shard was merged away and deleted.
            if (!logHasAllGroups) {
                groups.addAll(report.committed().keySet());
            }
        }
        evidence.reports.forEach(report -> groups.removeAll(report.ended()));
        this.reshaped = !groups.equals(evidence.positions.keySet());
        groups.forEach(group -> new Group(group).judge());
        absent.addAll(evidence.members);
        basis.members().forEach(one -> absent.add(one.directory()));
        absent.removeAll(reporters);
        absent.removeAll(basis.dismissed);
    }

    boolean hasReported(Instance instance) {
        return reporters.contains(instance.directory());
    }

    private final class Group {
        private final int id;
        private final @Nullable Position position;
        private final @Nullable Rebuild earlier;
        private final @Nullable Pair verdict;
        /** The surviving replicas, by the IDs of their nodes. */
        private final Map<String, Replica> replicas = new TreeMap<>();

        private final List<Candidacy> states;
        private final Configuration committed;
        private final long version;

        Group(int id) {
            this.id = id;
            this.position = evidence.positions.get(id);
            this.earlier = basis.rebuilds.get(id);
            this.verdict = basis.verdicts.byGroup().get((long) id);
            evidence.reports.forEach(
                    report -> Optional.ofNullable(report.replicas().get(id))
                            .ifPresent(replica -> replicas.put(report.id(), replica)));
            this.states = replicas.values().stream().map(Replica::candidacy).toList();
            this.committed = Stream.concat(
                            states.stream().map(Candidacy::committed),
                            evidence.reports.stream()
                                    .map(report -> report.committed().getOrDefault(id, Configuration.EMPTY)))
                    .filter(one -> !one.voters().isEmpty())
                    .max(Comparator.comparingLong(Configuration::version))
                    .orElse(Configuration.EMPTY);
            this.version = states.stream()
                    .mapToLong(one -> one.latest().version())
                    .reduce(Math.max(committed.version(), shipped().configuration()), Math::max);
        }

        private EntryId shipped() {
            return position == null ? new EntryId(0, 0, 0) : position.last();
        }

        void judge() {
            boolean isAssigned = earlier != null && !earlier.host().isEmpty() && version < earlier.version();
            String host = earlier != null && isAssigned ? ReplicaKey.directoryOf(earlier.host()) : "";
            if (replicas.values().stream().anyMatch(Replica::led)) {
                maySplit |= replicas.values().stream()
                        .allMatch(one -> one.appliedIndex() < shipped().index());
                return;
            }
            if (reporters.contains(host)
                    || evidence.reports.stream()
                            .anyMatch(report -> report.busy().contains(id))
                    || states.stream().anyMatch(this::canWin)
                    || mayBeUnborn()) {
                pending.add(id);
            } else {
                needs.add(need());
                Stream.concat(Stream.of(committed), states.stream().map(Candidacy::latest))
                        .flatMap(one -> one.members().stream())
                        .forEach(member -> absent.add(ReplicaKey.directoryOfMember(member)));
                if (isAssigned) {
                    absent.add(host);
                }
            }
            maySplit |= !replicas.isEmpty();
        }

        private boolean canWin(Candidacy candidate) {
            Configuration own = candidate.inEffect();
            if (verdict != null
                    && candidate.intact()
                    && verdict.self().equals(candidate.member())
                    && concernsVerdict(own)
                    && own.isVoter(verdict.partner())
                    && candidate.latest().isVoter(candidate.member())) {
                return true;
            }
            // A learner's pending promotion takes effect when another candidate already counts the learner.
            boolean adopts = !own.isVoter(candidate.member())
                    && states.stream().anyMatch(other -> other.inEffect().equals(candidate.latest()));
            return candidate.campaigns()
                    && (elects(own, candidate) || (adopts && elects(candidate.latest(), candidate)));
        }

        private boolean elects(Configuration members, Candidacy candidate) {
            return 2 * voters(members, one -> one.votes() && Candidacy.BY_LOG.compare(one, candidate) <= 0)
                    > members.voters().size();
        }

        private int voters(Configuration members, Predicate<Candidacy> counts) {
            return (int) states.stream()
                    .filter(one -> members.isVoter(one.member()) && counts.test(one))
                    .count();
        }

        private boolean concernsVerdict(Configuration members) {
            return verdict != null && members.voters().size() == 2 && members.version() <= verdict.version() + 1;
        }

        /** Returns whether enough survivors may still get their replicas from a split. */
        private boolean mayBeUnborn() {
            if (!maySplit || id == Catalog.GROUP) {
                return false;
            }
            if (committed.voters().isEmpty()) {
                return position != null && (position.marked() || position.parent() != Position.NO_PARENT);
            }
            int running = (int) committed.voters().stream()
                    .map(ReplicaKey::directoryOfMember)
                    .filter(reporters::contains)
                    .count();
            return running > voters(committed, any -> true)
                    && Exposure.suffice(running, committed.voters().size());
        }

        private Need need() {
            Replica best = replicas.values().stream()
                    .filter(Replica::usable)
                    .max(Comparator.comparing(Replica::candidacy, Candidacy.BY_LOG))
                    .orElse(null);
            boolean hasShipped = best != null && (position == null || best.hasShipped());
            // An older state would not fit the other groups, and could leave slots with two owners or with none.
            boolean inLog = position != null
                    && evidence.restorable
                    && !basis.unreadable.contains(id)
                    && (position.marked() || best != null || !reshaped);
            List<String> holders = new ArrayList<>();
            replicas.forEach((node, one) -> {
                if (best != null
                        && (hasShipped || !inLog)
                        && one.usable()
                        && Candidacy.BY_LOG.compare(one.candidacy(), best.candidacy()) == 0) {
                    holders.add(node);
                }
            });
            boolean isComplete = (position != null && position.marked())
                    || (best != null && survivorsSuffice(best.candidacy().latest(), hasShipped));
            boolean proven = isComplete && (hasShipped || inLog);
            boolean logFits = inLog;
            // A replica from before a split or a merge is no source, and neither is a log that ends no later.
            if (!proven
                    && evidence.restorable
                    && holders.stream().map(replicas::get).allMatch(Replica::outdated)) {
                logFits &= holders.stream()
                        .map(replicas::get)
                        .allMatch(one -> one.appliedIndex() < shipped().index());
                holders.clear();
            }
            long term =
                    states.stream().mapToLong(Candidacy::term).reduce(shipped().term(), Math::max) + TERM_GAP;
            return new Need(
                    id,
                    proven,
                    holders,
                    logFits,
                    Math.max(version + VERSION_GAP, earlier == null ? 0 : earlier.version() + 1),
                    Math.max(term, earlier == null ? 0 : earlier.term() + TERM_GAP),
                    states);
        }

        /** Returns whether the lost replicas cannot have committed an entry that the survivors and the log lack. */
        private boolean survivorsSuffice(Configuration latest, boolean hasShipped) {
            // No leader replaces a shipped configuration, and nothing unshipped is committed under one that waits.
            boolean isShipped = position != null && hasShipped && shipped().configuration() >= latest.version();
            Configuration settled = isShipped && latest.version() > committed.version() ? latest : committed;
            return !evidence.positions.isEmpty()
                    && basis.members().stream().allMatch(Instance::arbitrated)
                    && shipped().configuration() <= settled.version()
                    && needsSurvivor(settled)
                    && (latest.version() <= settled.version() || latest.waits() || needsSurvivor(latest));
        }

        /** With a pending change, a winner continues either alone, or with one of the learners as a third voter. */
        private boolean mayHavePromotedLostLearner(Pair won) {
            return won.changing()
                    && voters(Configuration.of(List.copyOf(won.members())), Candidacy::intact)
                            < won.members().size() - 1;
        }

        private boolean needsSurvivor(Configuration members) {
            boolean winnerIsLost = verdict != null
                    && concernsVerdict(members)
                    && states.stream().noneMatch(one -> one.member().equals(verdict.self()))
                    && (mayHavePromotedLostLearner(verdict) || !evidence.waitingAlone.contains(verdict.self()));
            return !winnerIsLost
                    && Exposure.suffice(
                            voters(members, Candidacy::intact), members.voters().size());
        }
    }
}
