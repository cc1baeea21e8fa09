package io.elastickv.embedded.internal.lifecycle.disposable;

import static io.elastickv.embedded.internal.lifecycle.disposable.ModelScenario.NAMES;
import static io.elastickv.embedded.internal.lifecycle.disposable.ModelScenario.member;
import static io.elastickv.embedded.internal.lifecycle.disposable.ModelScenario.nodeOf;
import static io.elastickv.embedded.internal.lifecycle.disposable.ModelState.NODES;
import static io.elastickv.embedded.internal.lifecycle.disposable.ModelState.nodesThat;

import io.elastickv.embedded.internal.lifecycle.disposable.ModelReplica.Entry;
import io.elastickv.embedded.internal.lifecycle.disposable.ModelScenario.Event;
import io.elastickv.embedded.internal.lifecycle.disposable.ModelState.Life;
import io.elastickv.embedded.internal.lifecycle.disposable.ModelState.Node;
import io.elastickv.embedded.internal.node.base.Exposure;
import io.elastickv.embedded.internal.node.base.Location;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** The steps of one node's replica and shipper. An election, and an append with its response, are single steps. */
final class ModelRaft {
    private final ModelState state;
    private final int self;
    private final ModelReplica own;

    ModelRaft(ModelState state, int self) {
        this.state = state;
        this.self = self;
        this.own = state.node(self).replica;
    }

    void addSteps(List<ModelState> out) {
        if (own == null) {
            return;
        }
        if (!own.leads()) {
            campaign(out);
            return;
        }
        boolean removed = !own.log().members.isVoter(own.member()) && own.commit() == own.log();
        if (!hasMajority(own.inEffect(), any -> true)
                || (removed && hasMajority(own.inEffect(), one -> one.commit() == own.log()))) {
            state.step(out, self, "steps down").edit(self).replica = own.inTerm(own.term(), false);
        }
        for (int other = 0; other < NODES; other++) {
            if (other != self && state.talks(self, other)) {
                inform(out, other);
            }
        }
        commitAndShip(out);
        if (state.node(self).held || removed) {
            return;
        }
        if (state.allows(Event.WRITE)) {
            state.step(out, self, "appends a write").spend(Event.WRITE).edit(self).replica =
                    own.append(own.log().members);
        }
        if (own.commit().term == own.term() && own.committed() == own.log().change) {
            changeMembers(out);
        }
    }

    private ModelReplica reach(String member) {
        ModelReplica replica = state.node(nodeOf(member)).replica;
        return replica != null
                        && state.talks(self, nodeOf(member))
                        && replica.member().equals(member)
                ? replica
                : null;
    }

    private boolean hasMajority(Configuration members, Predicate<ModelReplica> agrees) {
        int count = 0;
        for (int i = 0; i < members.voters().size(); i++) {
            ModelReplica voter = reach(members.voters().get(i));
            count += voter != null && agrees.test(voter) ? 1 : 0;
        }
        return 2 * count > members.voters().size();
    }

    /** Returns whether the replica leads, or hears a leader. */
    boolean isLed() {
        return own != null
                && (own.leads()
                        || 0
                                != nodesThat(other -> {
                                    ModelReplica leader = state.node(other).replica;
                                    return state.node(other).leads()
                                            && state.talks(self, other)
                                            && leader.term() >= own.term()
                                            && leader.inEffect().contains(own.member());
                                }));
    }

    /** Returns whether the node would answer a read from its committed entries. */
    boolean serves() {
        Node node = state.node(self);
        return node.leads()
                && !node.held
                && (node.fresh || !own.waits())
                && own.commit().term == own.term()
                && hasMajority(own.inEffect(), voter -> voter.term() <= own.term());
    }

    private boolean grants(ModelReplica voter) {
        return !own.log().isBehind(voter.log()) && !new ModelRaft(state, nodeOf(voter.member())).isLed();
    }

    private boolean canWin() {
        return own != null && own.campaigns() && !isLed() && hasMajority(own.inEffect(), this::grants);
    }

    private boolean votes() {
        return own != null && own.inEffect().isVoter(own.member());
    }

    private void campaign(List<ModelState> out) {
        if (isLed()) {
            return;
        }
        if (own.isPending()
                && !votes()
                && own.log().members.voters().stream()
                        .map(this::reach)
                        .anyMatch(one -> one != null
                                && one.inEffect().isVoter(own.member())
                                && !one.log().isBehind(own.log().change))) {
            state.step(out, self, "adopts its promotion").edit(self).replica = own.adopting(true);
        }
        // Other replicas than voters campaign only as a last resort.
        if (!canWin()
                || (!votes()
                        && 0
                                != nodesThat(other ->
                                        new ModelRaft(state, other).votes() && new ModelRaft(state, other).canWin()))) {
            return;
        }
        List<ModelReplica> voters = own.inEffect().voters().stream()
                .map(this::reach)
                .filter(one -> one != null && grants(one))
                .toList();
        long term = 1 + voters.stream().mapToLong(ModelReplica::term).reduce(own.term(), Math::max);
        ModelState next = state.step(out, self, "is elected");
        voters.forEach(voter -> next.edit(nodeOf(voter.member())).replica = voter.inTerm(term, false));
        next.edit(self).replica = own.inTerm(term, true).append(own.log().members);
    }

    private void inform(List<ModelState> out, int other) {
        Node node = state.node(other);
        ModelReplica follower = node.replica;
        if (follower == null || !own.inEffect().contains(follower.member())) {
            Configuration committed = own.commit().members;
            if (committed.version() > node.known().members.version()
                    && (follower == null || !committed.contains(follower.member()))) {
                Node next = state.step(out, other, "hears of a configuration without it")
                        .edit(other);
                next.heard = own.commit().change;
                next.replica = null;
            }
        } else if (follower.term() > own.term()) {
            state.step(out, self, "learns of a later term").edit(self).replica = own.inTerm(follower.term(), false);
        } else if (follower.log() != own.log() || follower.commit().index < own.commit().index) {
            Entry commit = own.log().at(Math.max(own.commit().index, follower.commit().index));
            state.step(out, other, "follows").edit(other).replica =
                    follower.inTerm(own.term(), false).with(own.log(), commit);
        }
    }

    private Entry stored(Entry entry) {
        if (entry.term != own.term() || entry.index <= own.commit().index) {
            return own.commit();
        }
        return hasMajority(
                        own.inEffect(),
                        voter -> voter.term() == own.term() && voter.log().contains(entry))
                ? entry
                : stored(entry.previous);
    }

    private void commitAndShip(List<ModelState> out) {
        Entry stored = stored(own.log());
        Entry limit = own.waits() ? state.shipped : stored;
        if (limit.index > own.commit().index
                && limit.term == own.term()
                && own.log().contains(limit)) {
            ModelState next = state.step(out, self, "commits");
            next.edit(self).replica = own.with(own.log(), limit);
            if (!state.node(self).held && !state.acknowledged.contains(limit)) {
                next.acknowledged = limit;
                if (!limit.contains(state.acknowledged)) {
                    next.violation = limit.term > state.acknowledged.term
                            ? "an acknowledged write is lost"
                            : "two sides acknowledge";
                }
            }
        }
        int last = NODES - 1;
        int shipper = state.scenario.role(last) == 'S' && state.node(last).runs() ? last : self;
        if (stored.term != own.term()
                || state.shipped.contains(stored)
                || !state.talks(self, shipper)
                || !hasMajority(own.inEffect(), voter -> voter.term() <= own.term())) {
            return;
        }
        if (state.writer != shipper
                && RecordMachine.mayShip(state.record.value, NAMES.get(shipper), state.node(shipper).cluster)) {
            ModelState next = state.step(out, shipper, "opens the log");
            next.record = state.record.after(new ModelRecord.Answer(shipper));
            next.takeLog(shipper);
        } else if (state.writer == shipper && state.batch == null) {
            state.step(out, self, "offers its entries").batch = stored;
        }
    }

    private void changeMembers(List<ModelState> out) {
        Configuration now = own.log().members;
        if (mustWait(now) != now.waits()) {
            propose(out, "corrects the waiting", now.without(""));
        }
        for (int other = 0; other < NODES && state.allows(Event.CHANGE); other++) {
            String name = NAMES.get(other);
            String member = now.members().stream()
                    .filter(one -> one.startsWith(name))
                    .findAny()
                    .orElse(null);
            if (member != null && !now.voters().equals(List.of(member))) {
                propose(out, "removes a member", now.without(member)).spend(Event.CHANGE);
            }
            if (member != null
                    && now.isLearner(member)
                    && reach(member) != null
                    && reach(member).log().contains(own.commit())) {
                propose(out, "promotes a learner", now.promoted(member)).spend(Event.CHANGE);
            }
            if (member == null
                    && state.talks(self, other)
                    && state.node(other).replica == null
                    && state.node(other).heard == own.committed()) {
                String added = member(other, now.version() + 1);
                Entry empty = own.log().at(0);
                propose(out, "adds a learner", now.withLearner(added))
                                .spend(Event.CHANGE)
                                .edit(other)
                                .replica =
                        new ModelReplica(added, 0, empty, empty, false, false);
            }
        }
    }

    private ModelState propose(List<ModelState> out, String description, Configuration members) {
        ModelState next = state.step(out, self, description);
        next.edit(self).replica = own.append(members.waiting(mustWait(members)));
        return next;
    }

    /** Asks {@link Exposure} as {@code WaitRule} does. */
    boolean mustWait(Configuration members) {
        List<Location> staying = new ArrayList<>();
        for (String voter : members.voters()) {
            int node = nodeOf(voter);
            if (state.connects(self, node) ? state.node(node).life == Life.RUNNING : !members.waits()) {
                staying.add(state.scenario.location(node));
            }
        }
        return new Exposure(members.voters().size(), staying).mustWait(false);
    }
}
