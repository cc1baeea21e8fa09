package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.contract.StateMachine;
import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.raft.core.model.EntryKind;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.raft.core.model.NodeLeases;
import io.elastickv.embedded.internal.raft.core.model.Role;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A replica's grants for the key leases of nodes without a replica (ADR 0097). The leader's grant lists the
 * {@linkplain StateMachine.Changes#part parts} that the holder reads, and delays the commit of a change until the
 * holder has dropped the part. Any grant keeps this replica from helping to commit in a later term. Used on the group's
 * event loop.
 */
public final class KeyGrants {
    /** How long a holder may take to confirm a notice before its node lease is withdrawn. */
    private static final long PATIENCE_NANOS = 100_000_000L;

    /** How often the replica looks for grants whose holder has vanished. */
    private static final long CLEAN_UP_NANOS = 10_000_000_000L;

    /** Identifies a key lease by its holder's node and a number that the holder has chosen. */
    public record Id(String node, long number) {}

    /** The services of the granting node. */
    public interface Host {
        /** Tells a holder to drop some parts, or its lease if the list is empty. The callback may run on any thread. */
        void invalidate(Id lease, List<Integer> parts, Runnable confirmed);

        /** Records how long later entries had to wait only for the holder's confirmation. */
        void noteDelay(String holder, long nanos);

        /** Reserves the memory for one part, and returns whether there was room. */
        boolean reserve();

        /** Releases the memory of one part. */
        void release();
    }

    /** The term of the leader's grant, and the voters of which a majority must grant in that term. */
    public record Electorate(long term, List<String> voters) {}

    /** A message that the holder has not confirmed. Entries from {@code index} on wait for the confirmation. */
    private static final class Notice {
        final Grant grant;
        final long index;
        final long sentNanos;

        @Nullable
        Long blocksSinceNanos;

        Notice(Grant grant, long index, long sentNanos) {
            this.grant = grant;
            this.index = index;
            this.sentNanos = sentNanos;
        }
    }

    private record Waiting(Grant grant, long index, Runnable task) {}

    private final ReplicaGroup group;
    private final RaftCore core;
    private final StateMachine machine;
    private final NodeLeases nodes;

    /** The grants in the order of their terms. */
    private final Map<Id, Grant> grants = new LinkedHashMap<>();

    private final Map<Integer, List<Grant>> readers = new HashMap<>();
    private final List<Notice> notices = new ArrayList<>();
    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>(1);
    private final List<Runnable> awaitingEnd = new ArrayList<>();
    private final Invalidations invalidations = new Invalidations();
    private long earliestHorizonMillis = Long.MAX_VALUE;
    private long reviewedNanos;

    KeyGrants(ReplicaGroup group, RaftCore core, StateMachine machine, NodeLeases nodes) {
        this.group = group;
        this.core = core;
        this.machine = machine;
        this.nodes = nodes;
    }

    /** Gives the leader's grant, which ends with the node lease with the given epoch. Returns null for a refusal. */
    public @Nullable Electorate grantAsLeader(Id id, long epoch, Host host) {
        return core.leases().mayLeaseKeys() && add(id, epoch, host, true)
                ? new Electorate(core.term(), core.configuration().voters())
                : null;
    }

    /** Gives a follower's grant if this replica is the named member and is in the named term. */
    public boolean grantAsFollower(Id id, long epoch, Host host, String member, long term) {
        return core.self().equals(member) && core.term() == term && add(id, epoch, host, false);
    }

    private boolean add(Id id, long epoch, Host host, boolean ofLeader) {
        NodeLeases.Given nodeLease = nodes.givenTo(id.node, epoch);
        if (nodeLease == null || !group.serves() || grants.containsKey(id)) {
            return false;
        }
        change(() -> {
            // The message that returned an earlier grant may have been lost.
            revoke(grant -> grant.id.node.equals(id.node));
            grants.put(id, new Grant(id, nodeLease, host, ofLeader));
        });
        return group.serves();
    }

    /** Returns the leader's grant if the holder may still add parts, or else null. */
    public @Nullable Grant find(Id id) {
        Grant grant = grants.get(id);
        return grant != null && grant.ofLeader && !grant.revoked && !grant.isOutdated() ? grant : null;
    }

    /** Ends a grant whose holder has stopped using its lease. */
    public void takeBack(Id id) {
        Grant grant = grants.get(id);
        if (grant != null) {
            change(() -> end(grant));
        }
    }

    /** Runs a task when the replica has applied all entries that are now in its log, unless the grant ends first. */
    public void afterAppendedEntries(Grant grant, Runnable task) {
        waiting.add(new Waiting(grant, core.lastIndex(), task));
        group.loop().markDirty(group);
    }

    /** Revokes all grants, and runs the task when they have ended. */
    public void revokeAll(Runnable ended) {
        if (grants.isEmpty()) {
            ended.run();
        } else {
            awaitingEnd.add(ended);
            group.wake();
            change(() -> revoke(grant -> true));
        }
    }

    /** Notifies the holders of the parts that new entries change. Must be called before the entries are written. */
    void appended(List<LogEntry> entries) {
        if (grants.isEmpty() || entries.isEmpty()) {
            return;
        }
        for (int i = 0; i < entries.size(); i++) {
            LogEntry entry = entries.get(i);
            if (entry.kind() == EntryKind.CONFIGURATION) {
                invalidations.everything();
            } else if (entry.kind() == EntryKind.COMMAND && !readers.isEmpty()) {
                try {
                    machine.describe(entry.payload(), invalidations);
                } catch (OutOfMemoryError e) {
                    invalidations.everything();
                }
            }
            invalidations.noteIndex(entry.index());
        }
        invalidations.send();
        restrictCore();
    }

    /** Revokes the outdated grants, and ends the grants whose holders do not answer. */
    void review() {
        if (grants.isEmpty()) {
            return;
        }
        long nowNanos = group.loop().nowNanos();
        boolean wasPaused = nowNanos - reviewedNanos >= PATIENCE_NANOS;
        if (nowNanos / CLEAN_UP_NANOS != reviewedNanos / CLEAN_UP_NANOS) {
            revoke(grant -> grant.ofLeader ? nowNanos - grant.usedNanos >= CLEAN_UP_NANOS : grant.nodeLease.hasEnded());
        }
        reviewedNanos = nowNanos;
        if (oldest().isOutdated()) {
            revoke(Grant::isOutdated);
        }
        for (Notice notice : notices.isEmpty() ? notices : List.copyOf(notices)) {
            if (notice.blocksSinceNanos == null && core.withheldCommits().storedIndex() > notice.index) {
                notice.blocksSinceNanos = nowNanos;
            }
            if (notice.grant.nodeLease.hasEnded()) {
                end(notice.grant);
            } else if (nowNanos - notice.sentNanos >= PATIENCE_NANOS) {
                notice.grant.nodeLease.withdraw(!wasPaused);
            }
        }
        restrictCore();
    }

    void serve(long appliedIndex, Answers answers) {
        while (!waiting.isEmpty() && (waiting.element().index <= appliedIndex || core.role() != Role.LEADER)) {
            answers.deliver(waiting.remove().task);
        }
        while (grants.isEmpty() && !awaitingEnd.isEmpty()) {
            answers.deliver(awaitingEnd.remove(0));
        }
    }

    /** Lets the grants expire. The group's next replica on this node waits until they have expired. */
    void stop() {
        if (!grants.isEmpty()) {
            grants.values().forEach(grant -> grant.nodeLease.withdraw(false));
            nodes.leave(
                    group.groupId(),
                    grants.values().stream().map(grant -> grant.nodeLease).toList());
            revoke(grant -> true);
            grants.clear();
        }
    }

    private Grant oldest() {
        return grants.values().iterator().next();
    }

    private void change(Runnable step) {
        group.guarded(() -> {
            step.run();
            restrictCore();
        });
    }

    private void restrictCore() {
        long lastIndex = Long.MAX_VALUE;
        for (int i = 0; i < notices.size(); i++) {
            lastIndex = Math.min(lastIndex, notices.get(i).index - 1);
        }
        core.leases().awaitKeyHolders(grants.isEmpty() ? Long.MAX_VALUE : oldest().term, lastIndex);
    }

    private void revoke(Predicate<Grant> selected) {
        for (Grant grant : grants.values()) {
            if (!grant.revoked && selected.test(grant)) {
                grant.revoked = true;
                notifyHolder(grant, core.commitIndex() + 1, List.of());
                grant.forget(List.copyOf(grant.parts));
            }
        }
    }

    private void notifyHolder(Grant grant, long index, List<Integer> parts) {
        Notice notice = new Notice(grant, index, group.loop().nowNanos());
        notices.add(notice);
        Runnable confirmed = parts.isEmpty() ? () -> end(grant) : () -> confirm(notice);
        grant.host.invalidate(grant.id, parts, () -> group.loop().executeUnlessEnded(() -> change(confirmed)));
    }

    private void confirm(Notice notice) {
        notices.remove(notice);
        Long sinceNanos = notice.blocksSinceNanos;
        notice.grant.host.noteDelay(
                notice.grant.id.node, sinceNanos == null ? 0 : group.loop().nowNanos() - sinceNanos);
    }

    private void end(Grant grant) {
        waiting.removeIf(task -> task.grant == grant);
        grants.remove(grant.id, grant);
        notices.removeIf(notice -> notice.grant == grant);
        grant.forget(List.copyOf(grant.parts));
    }

    /** A grant that this replica has given to one holder. */
    public final class Grant {
        private final Id id;
        private final NodeLeases.Given nodeLease;
        private final Host host;
        private final boolean ofLeader;
        private final long term = core.term();
        private final Set<Integer> parts = new HashSet<>();
        private long horizonMillis = Long.MAX_VALUE;
        private long usedNanos = group.loop().nowNanos();
        private boolean revoked;

        private Grant(Id id, NodeLeases.Given nodeLease, Host host, boolean ofLeader) {
            this.id = id;
            this.nodeLease = nodeLease;
            this.host = host;
            this.ofLeader = ofLeader;
        }

        /** Records that the holder uses no value that expires by the given time. */
        public void moveHorizon(long millis) {
            horizonMillis = millis;
            earliestHorizonMillis = Math.min(earliestHorizonMillis, millis);
            usedNanos = group.loop().nowNanos();
        }

        /** Makes later changes of a part wait for the holder. Returns false if this node has no room for the part. */
        public boolean cover(int part) {
            if (!parts.contains(part) && host.reserve()) {
                readers.computeIfAbsent(part, _ -> new ArrayList<>(1)).add(this);
                parts.add(part);
            }
            return parts.contains(part);
        }

        /** Stops covering some parts. */
        public void forget(List<Integer> dropped) {
            for (Integer part : dropped) {
                if (parts.remove(part)) {
                    host.release();
                    readers.computeIfPresent(part, (_, all) -> all.remove(this) && all.isEmpty() ? null : all);
                }
            }
        }

        private boolean isOutdated() {
            return term < core.term() || (ofLeader && core.role() != Role.LEADER);
        }
    }

    /** Collects the changed parts of consecutive entries, so that each holder gets one notice. */
    private final class Invalidations implements StateMachine.Changes {
        private final Map<Grant, List<Integer>> changed = new LinkedHashMap<>();
        private long firstIndex;

        @Override
        public void part(int hash) {
            List<Grant> affected = readers.remove(hash);
            for (int i = 0; affected != null && i < affected.size(); i++) {
                changed.computeIfAbsent(affected.get(i), _ -> new ArrayList<>()).add(hash);
            }
        }

        @Override
        public void everything() {
            revoke(grant -> grant.ofLeader);
        }

        @Override
        public void time(long millis) {
            if (millis >= earliestHorizonMillis) {
                revoke(grant -> millis >= grant.horizonMillis);
                earliestHorizonMillis = grants.values().stream()
                        .mapToLong(grant -> grant.revoked ? Long.MAX_VALUE : grant.horizonMillis)
                        .reduce(Long.MAX_VALUE, Math::min);
            }
        }

        void noteIndex(long index) {
            firstIndex = firstIndex == 0 && !changed.isEmpty() ? index : firstIndex;
        }

        void send() {
            changed.forEach((grant, parts) -> {
                notifyHolder(grant, firstIndex, parts);
                grant.forget(parts);
            });
            changed.clear();
            firstIndex = 0;
        }
    }
}
