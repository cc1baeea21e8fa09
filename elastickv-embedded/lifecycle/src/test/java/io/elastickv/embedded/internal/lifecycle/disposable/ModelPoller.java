package io.elastickv.embedded.internal.lifecycle.disposable;

import static io.elastickv.embedded.internal.lifecycle.disposable.ModelRecord.GROUP;
import static io.elastickv.embedded.internal.lifecycle.disposable.ModelScenario.NAMES;
import static io.elastickv.embedded.internal.lifecycle.disposable.ModelScenario.member;
import static io.elastickv.embedded.internal.lifecycle.disposable.ModelScenario.nodeOf;
import static io.elastickv.embedded.internal.lifecycle.disposable.ModelState.NODES;
import static io.elastickv.embedded.internal.lifecycle.disposable.ModelState.has;
import static io.elastickv.embedded.internal.lifecycle.disposable.ModelState.nodesThat;

import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Instance;
import io.elastickv.embedded.internal.lifecycle.disposable.ModelRecord.Attempt;
import io.elastickv.embedded.internal.lifecycle.disposable.ModelRecord.Change;
import io.elastickv.embedded.internal.lifecycle.disposable.ModelRecord.OpenRollCall;
import io.elastickv.embedded.internal.lifecycle.disposable.ModelRecord.Register;
import io.elastickv.embedded.internal.lifecycle.disposable.ModelRecord.Report;
import io.elastickv.embedded.internal.lifecycle.disposable.ModelRecord.Survey;
import io.elastickv.embedded.internal.lifecycle.disposable.ModelRecord.Watch;
import io.elastickv.embedded.internal.lifecycle.disposable.ModelReplica.Entry;
import io.elastickv.embedded.internal.lifecycle.disposable.ModelScenario.Bug;
import io.elastickv.embedded.internal.lifecycle.disposable.ModelScenario.Event;
import io.elastickv.embedded.internal.lifecycle.disposable.ModelState.Life;
import io.elastickv.embedded.internal.lifecycle.disposable.ModelState.Node;
import io.elastickv.embedded.internal.lifecycle.disposable.RecordMachine.Step;
import io.elastickv.embedded.internal.lifecycle.disposable.Silence.Length;
import io.elastickv.embedded.internal.lifecycle.disposable.SurvivorReport.Fitness;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.Pair;
import io.elastickv.embedded.internal.replicas.replica.Rebuild;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** The steps of one node at the meeting place, in the order of {@link RecordPoller} and the classes that it calls. */
final class ModelPoller {
    /** The number that a replaced roll call gets, because the open roll call always has the number 1. */
    private static final long REPLACED = 2;

    private final ModelState state;
    private final int self;
    private final List<ModelState> out;
    private final Node node;
    private final String id;
    private final ClusterRecord record;
    private final int present;
    private final Watch watch;

    ModelPoller(ModelState state, int self, List<ModelState> out) {
        this.state = state;
        this.self = self;
        this.out = out;
        this.node = state.node(self);
        this.id = NAMES.get(self);
        this.record = state.record.value;
        this.present = nodesThat(other ->
                state.connects(self, other) && !state.node(other).cluster.isEmpty());
        this.watch = new Watch(
                record.rollCall, state.lasted, nodesThat(other -> other != self && state.connects(self, other)));
    }

    void addSteps() {
        if (node.task != null) {
            rebuild();
        }
        if (node.won != null) {
            useVerdict();
        } else if (node.attempt != null) {
            continueRecovery(node.attempt);
        } else if (poll()) {
            if (node.isMember()) {
                actAsMember();
            } else {
                enter();
            }
        }
    }

    private ModelState step(String description) {
        return state.step(out, self, description);
    }

    private ModelState write(String description, Change change) {
        ModelState next = step(description);
        next.record = state.record.after(change);
        next.lasted &= next.record.value.rollCall != 0;
        return next;
    }

    /** For the other writes, a lost answer makes no difference, because the node acts only on its next poll. */
    private ModelState writeForAnswer(String description, Change change) {
        if (state.allows(Event.LOST_ANSWER) && state.record.after(change) != state.record) {
            write(description + ", but gets no answer", change).spend(Event.LOST_ANSWER);
        }
        return write(description, change);
    }

    /** Adds a poll, or returns true if a poll would change nothing, so that the node acts on the present record. */
    private boolean poll() {
        Register register = new Register(self, node.cluster, node.held, node.losses);
        ModelRecord seen = state.record.after(register);
        if (register.isDismissed(seen.value)) {
            step("finds itself dismissed").end(self, Life.CLOSED);
            return false;
        }
        boolean runs = seen.value.isRunning(node.cluster);
        if (seen == state.record && node.fresh == runs && node.losses == record.losses) {
            return true;
        }
        Node next = writeForAnswer("polls", register).edit(self);
        next.fresh = runs;
        next.held &= !runs;
        next.losses = record.losses;
        return false;
    }

    private void callRoll() {
        int away = nodesThat(other -> !state.connects(self, other) && record.instances.containsKey(NAMES.get(other)));
        int answered = nodesThat(other -> record.answered.contains(NAMES.get(other)));
        if (record.rollCall == 0 ? away == 0 && !record.lossPending : (away & answered) == 0) {
            return;
        }
        ModelState next = write("opens a roll call", new OpenRollCall(node.cluster, present));
        next.lasted = false;
        for (int other = 0; other < NODES; other++) {
            Attempt attempt = state.node(other).attempt;
            if (attempt != null) {
                next.edit(other).attempt = attempt.with(
                        new Watch(
                                REPLACED,
                                attempt.watch().lasted(),
                                attempt.watch().reached()),
                        attempt.second());
            }
        }
    }

    // ---- a new instance

    private void enter() {
        if (node.held) {
            if (node.replica.commit() == node.replica.log()) {
                write("starts its cluster", new ModelRecord.Start(self));
            }
        } else if (record.founder.equals(id)) {
            ModelState next = step("restores the log");
            next.takeLog(self);
            Node founder = next.edit(self);
            founder.cluster = id;
            founder.held = true;
            founder.members = 1 << self;
            founder.replica = alone(state.shipped, state.shipped.members.version() + 1, state.shipped.term + 1);
        } else if (record.state != ClusterRecord.State.RUNNING) {
            callRoll();
            write("claims the founding", new ModelRecord.ClaimFounding(self, watch));
        } else if (present != 0) {
            IntStream.range(0, NODES)
                    .filter(other -> has(present, other)
                            && record.isRunning(state.node(other).cluster)
                            && new ModelRaft(state, other).serves())
                    .forEach(this::join);
        } else {
            callRoll();
            if (record.rollCall == 0) {
                write("opens a roll call", new OpenRollCall("", 0));
            }
            if (state.isMarked()
                    && RecordMachine.areSilent(
                            record, record.cluster, watch.silence(), Length.STRICT, Instance::member)) {
                fence().edit(self).attempt = new Attempt(self, state.record, watch, 0, 0, null, reading(0));
            }
        }
    }

    private void join(int leader) {
        ModelState next = step("joins");
        next.edit(leader).members |= 1 << self;
        Node joined = next.edit(self);
        joined.cluster = record.cluster;
        joined.members = next.node(leader).members;
        joined.heard = state.node(leader).known();
    }

    // ---- a member

    private void actAsMember() {
        claimVerdict();
        Rebuild task = record.rebuilds.get(GROUP);
        if (task != null && task.host().equals(id) && task.version() != node.finished && node.task == null) {
            step("reads its assignment").edit(self).task = task;
        }
        if (!seesTrouble(self)) {
            return;
        }
        callRoll();
        if (0 == nodesThat(other -> other < self && state.talks(self, other) && seesTrouble(other))) {
            beginRecovery();
        } else if (state.allows(Event.DEPUTY)) {
            beginRecovery().ifPresent(next -> next.spend(Event.DEPUTY));
        }
    }

    /** Decides as {@code MajorityWatch} does after a while without a leader. */
    private boolean seesTrouble(int member) {
        List<String> voters = state.node(member).known().members.voters();
        return record.recovering
                || (0
                                == nodesThat(other -> state.connects(member, other)
                                        && state.node(other).leads())
                        && voters.stream().anyMatch(voter -> !state.connects(member, nodeOf(voter))));
    }

    private void claimVerdict() {
        Pair pair = node.replica == null ? null : node.replica.pair();
        if (pair != null
                && (!has(present, nodeOf(pair.partner()))
                        || (pair.changing() && !new ModelRaft(state, self).isLed())
                        || RecordMachine.hasWon(record, GROUP, pair))) {
            ModelState next =
                    writeForAnswer("claims the verdict", new ModelRecord.ClaimVerdict(self, node.cluster, pair));
            if (RecordMachine.hasWon(next.record.value, GROUP, pair)
                    || state.scenario.bug() == Bug.VERDICT_IS_NOT_CHECKED) {
                next.edit(self).won = pair;
            }
        }
    }

    private void useVerdict() {
        Node next = step("uses its verdict").edit(self);
        next.won = null;
        ModelReplica own = node.replica;
        if (own != null && node.won.equals(own.pair())) {
            Configuration rest = own.log().members.without(node.won.partner()).waiting(true);
            next.replica = (node.won.changing()
                            ? own
                            : own.inTerm(own.term() + 1, true).append(rest))
                    .adopting(true);
        }
    }

    /** Adds the first survey, and returns its state if the recovery continues. */
    private Optional<ModelState> beginRecovery() {
        ModelState next = step("surveys");
        Survey survey = reading(watch.reached() | (1 << self));
        while (survey.open() != 0) {
            survey = ask(next, survey, Integer.numberOfTrailingZeros(survey.open()), record);
        }
        Attempt attempt = new Attempt(self, state.record, watch, node.members, present, null, null).after(survey);
        Step step = state.record.nextStep(attempt);
        if (step == Step.WAIT) {
            return Optional.empty();
        }
        Attempt complete = attempt.with(watch, attempt.first());
        if (step == Step.REPORT_LOSS) {
            next.record = state.record.after(complete); // A report decides nothing, so its steps need not interleave.
        } else {
            next.edit(self).attempt = step == Step.FINISH ? complete : attempt;
        }
        return Optional.of(next);
    }

    private void continueRecovery(Attempt attempt) {
        if (attempt.second() == null) {
            Step step = attempt.basis().nextStep(attempt);
            Attempt second = attempt.with(attempt.watch(), reading(watch.reached() | (1 << self)));
            if (step == state.record.nextStep(attempt)) {
                fence().edit(self).attempt = second;
            } else {
                step("gives its recovery up").edit(self).attempt = null;
            }
        } else if (attempt.second().open() == 0) {
            write("writes its decision", attempt).edit(self).attempt = null;
        } else {
            for (int other = 0; other < NODES; other++) {
                if (has(attempt.second().open(), other)) {
                    ModelState next = state.step(out, other, "is asked again");
                    Survey survey = ask(next, attempt.second(), other, attempt.basis().value);
                    next.edit(self).attempt = attempt.with(
                            attempt.watch(),
                            survey.open() == 0 ? attempt.after(survey).first() : survey);
                }
            }
        }
    }

    private Survey reading(int asked) {
        return new Survey(state.shipped, state.isMarked(), List.of(), asked);
    }

    private ModelState fence() {
        ModelState next = step("fences the log");
        if (state.scenario.bug() != Bug.LOG_IS_NOT_FENCED) {
            next.takeLog(ModelState.NOBODY);
        }
        return next;
    }

    /** Lets a node answer as {@link Survivor} does. */
    private Survey ask(ModelState next, Survey survey, int other, ClusterRecord basis) {
        List<Report> reports = new ArrayList<>(survey.reports());
        Node asked = next.node(other);
        int dismissed = nodesThat(one -> basis.dismissed.contains(NAMES.get(one)));
        boolean takesPart = next.connects(self, other) && (asked.cluster.isEmpty() || basis.isRunning(asked.cluster));
        if (takesPart && has(dismissed, other)) {
            next.end(other, Life.GONE);
        } else if (takesPart) {
            if ((dismissed & ~asked.ignored) != 0) {
                next.edit(other).ignored |= dismissed;
            }
            Fitness fitness =
                    !asked.fresh ? Fitness.NONE : asked.life == Life.LEAVING ? Fitness.STOPPING : Fitness.STAYING;
            reports.add(new Report(other, fitness, asked.replica, new ModelRaft(next, other).isLed(), asked.known()));
            reports.sort(Comparator.comparingInt(Report::node));
        }
        return new Survey(survey.shipped(), survey.marked(), reports, survey.open() & ~(1 << other));
    }

    private void rebuild() {
        Rebuild task = node.task;
        if (!task.fromLog() && node.replica == null) {
            finish(write("cannot rebuild", new ModelRecord.Refuse(task)));
            return;
        }
        finish(step(task.fromLog() ? "rebuilds from the log" : "rebuilds from its replica")).replica =
                alone(task.fromLog() ? state.shipped : node.replica.log(), task.version(), task.term());
        if (state.allows(Event.REFUSAL)) {
            ModelState next = state.scenario.bug() == Bug.REFUSAL_IS_NOT_RECORDED
                    ? step("refuses")
                    : write("refuses", new ModelRecord.Refuse(task));
            finish(next.spend(Event.REFUSAL));
        }
    }

    private Node finish(ModelState next) {
        Node host = next.edit(self);
        host.finished = node.task.version();
        host.task = null;
        return host;
    }

    private ModelReplica alone(Entry source, long version, long term) {
        String member = member(self, version);
        Entry log = source.append(term, new Configuration(version, List.of(member), List.of(), true));
        return new ModelReplica(member, term, log, source.at(0), true, true);
    }
}
