package io.elastickv.embedded.internal.lifecycle.disposable;

import static io.elastickv.embedded.internal.lifecycle.disposable.ModelScenario.NAMES;
import static io.elastickv.embedded.internal.lifecycle.disposable.ModelScenario.nodeOf;
import static io.elastickv.embedded.internal.lifecycle.disposable.ModelState.has;

import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Instance;
import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.NodeView;
import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.Peer;
import io.elastickv.embedded.internal.lifecycle.disposable.ModelReplica.Entry;
import io.elastickv.embedded.internal.lifecycle.disposable.RecordMachine.Step;
import io.elastickv.embedded.internal.lifecycle.disposable.RecoveryPlan.Evidence;
import io.elastickv.embedded.internal.lifecycle.disposable.Silence.Length;
import io.elastickv.embedded.internal.lifecycle.disposable.SurvivorReport.Fitness;
import io.elastickv.embedded.internal.lifecycle.disposable.SurvivorReport.Replica;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.Position;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.raft.EntryId;
import io.elastickv.embedded.internal.raft.core.model.Pair;
import io.elastickv.embedded.internal.replicas.replica.Rebuild;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A stored {@link ClusterRecord}, and the model's calls of {@link RecordMachine} and {@link RecoveryPlan}. Those
 * classes are pure, so each distinct call runs only once. Equal records are the same object.
 */
final class ModelRecord {
    static final int GROUP = Catalog.GROUP;

    /** Must not be changed. The revision stays 0, so that repeated roll calls lead to no new states. */
    final ClusterRecord value;

    private final Map<String, ModelRecord> all;
    private final Map<Change, ModelRecord> successors = new HashMap<>();
    private final Map<Attempt, Step> steps = new HashMap<>();
    private final Map<List<Object>, Survey> typical = new HashMap<>();
    private final Map<Attempt, Survey> simplified = new HashMap<>();
    private final String text;

    ModelRecord(ClusterRecord value, Map<String, ModelRecord> all) {
        this.value = value;
        this.all = all;
        this.text = value.toText("model");
        all.putIfAbsent(text, this);
    }

    /** Returns the result of one compare-and-set. */
    ModelRecord after(Change change) {
        return successors.computeIfAbsent(change, key -> {
            try {
                ClusterRecord copy = ClusterRecord.parse(text);
                change.apply(copy);
                if (!copy.brokenRules().isEmpty()) {
                    throw new AssertionError(change + " breaks " + copy.brokenRules() + " in\n" + text);
                }
                return all.get(new ModelRecord(copy, all).text);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    Step nextStep(Attempt attempt) {
        return steps.computeIfAbsent(
                attempt,
                key -> RecordMachine.nextStep(
                        value, NAMES.get(key.node), key.plan(key.first), key.watch.silence(), false));
    }

    /** Returns the same survey for all that lead to the same step, unless that step depends on the replicas. */
    private Survey simplify(Attempt attempt) {
        return simplified.computeIfAbsent(attempt, key -> {
            Step step = nextStep(key);
            List<Integer> reporters =
                    key.first.reports.stream().map(Report::node).toList();
            return step == Step.DISMISS || step == Step.FINISH
                    ? typical.computeIfAbsent(
                            List.of(step, key.members, key.plan(key.first).absent, reporters), any -> key.first)
                    : key.first;
        });
    }

    static Instance instance(int node) {
        return new Instance(NAMES.get(node), NAMES.get(node), "host:1", true, false);
    }

    private static Set<String> names(int bits) {
        return NAMES.stream().filter(name -> has(bits, nodeOf(name))).collect(Collectors.toSet());
    }

    private static NodeView view(String cluster, boolean held, Map<String, Peer> present) {
        return new NodeView(cluster, held, Map.of(), Set.of(), present, present.keySet(), false, false);
    }

    /** A node's knowledge of the roll call with this number. */
    record Watch(long number, boolean lasted, int reached) {
        Silence silence() {
            return new Silence(number, lasted ? Length.FULL : Length.SHORT, names(reached));
        }
    }

    record Report(int node, Fitness fitness, ModelReplica replica, boolean led, Entry known) {
        SurvivorReport toReal(Entry shipped) {
            Map<Integer, Replica> replicas = replica == null
                    ? Map.of()
                    : Map.of(
                            GROUP,
                            new Replica(
                                    replica.candidacy(),
                                    led,
                                    replica.log().index > 0,
                                    replica.log().contains(shipped),
                                    false,
                                    replica.commit().index));
            return new SurvivorReport(
                    NAMES.get(node),
                    fitness,
                    1,
                    replicas,
                    known == null ? Map.of() : Map.of(GROUP, known.members),
                    Set.of(),
                    Set.of(),
                    Set.of());
        }
    }

    /**
     * A reading of the log, and the reports that have followed it. {@code open} has the nodes that are yet to report.
     */
    record Survey(Entry shipped, boolean marked, List<Report> reports, int open) {}

    /** A transition of the record. The components are all its inputs. */
    interface Change {
        void apply(ClusterRecord record);
    }

    /** A recovery in progress. A new instance makes no surveys, and takes the whole cluster over. */
    record Attempt(int node, ModelRecord basis, Watch watch, int members, int present, Survey first, Survey second)
            implements Change {
        Attempt with(Watch newWatch, Survey newSecond) {
            return new Attempt(node, basis, newWatch, members, present, first, newSecond);
        }

        /** Returns the attempt that has only made this survey. */
        Attempt after(Survey survey) {
            Survey simple = basis.simplify(new Attempt(node, basis, watch, members, present, survey, null));
            return new Attempt(node, basis, watch, members, present, simple, null);
        }

        RecoveryPlan plan(Survey survey) {
            Entry last = survey.shipped;
            Position position = new Position(new EntryId(last.index, last.term, last.members.version()), survey.marked);
            return new RecoveryPlan(
                    basis.value,
                    new Evidence(
                            survey.reports.stream()
                                    .map(report -> report.toReal(last))
                                    .toList(),
                            names(members),
                            names(present),
                            Map.of(GROUP, position),
                            true,
                            basis.value.verdicts.byGroup().values().stream()
                                    .map(Pair::self)
                                    .collect(Collectors.toSet())));
        }

        @Override
        public void apply(ClusterRecord record) {
            if (first == null) {
                RecordMachine.takeOver(record, basis.value.cluster, watch.silence(), Instance::member, Set.of(), null);
            } else {
                RecordMachine.recover(
                        record, NAMES.get(node), plan(first), plan(second), watch.silence(), false, "loss");
            }
        }
    }

    record Register(int node, String cluster, boolean held, long losses) implements Change {
        @Override
        public void apply(ClusterRecord record) {
            RecordMachine.register(record, instance(node), view(cluster, held, Map.of()), losses);
        }

        boolean isDismissed(ClusterRecord record) {
            return RecordMachine.dismissal(record, instance(node), view(cluster, held, Map.of()), losses) != null;
        }
    }

    record OpenRollCall(String cluster, int present) implements Change {
        @Override
        public void apply(ClusterRecord record) {
            Map<String, Peer> peers = new HashMap<>();
            names(present).forEach(name -> peers.put(name, new Peer(name, LocalNode.Stage.SERVING)));
            RecordMachine.openRollCall(record, record.rollCall, view(cluster, false, peers));
        }
    }

    record Answer(int node) implements Change {
        @Override
        public void apply(ClusterRecord record) {
            RecordMachine.answer(record, NAMES.get(node));
        }
    }

    record ClaimVerdict(int node, String cluster, Pair pair) implements Change {
        @Override
        public void apply(ClusterRecord record) {
            RecordMachine.claimVerdicts(record, NAMES.get(node), cluster, Map.of(GROUP, pair));
        }
    }

    record Refuse(Rebuild task) implements Change {
        @Override
        public void apply(ClusterRecord record) {
            RecordMachine.refuse(record, task, false);
        }
    }

    record Leave(int node) implements Change {
        @Override
        public void apply(ClusterRecord record) {
            RecordMachine.leave(record, NAMES.get(node), view("", false, Map.of()));
        }
    }

    /** A cluster has the name of its founder. */
    record ClaimFounding(int node, Watch watch) implements Change {
        @Override
        public void apply(ClusterRecord record) {
            RecordMachine.claimFounding(record, NAMES.get(node), NAMES.get(node), watch.silence(), 0, false);
            record.highMillis = 0;
        }
    }

    record Start(int node) implements Change {
        @Override
        public void apply(ClusterRecord record) {
            RecordMachine.start(record, instance(node), NAMES.get(node));
        }
    }
}
