package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Instance;
import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.NodeView;
import io.elastickv.embedded.internal.lifecycle.disposable.Silence.Length;
import io.elastickv.embedded.internal.replicas.directory.Identities;
import java.util.Collection;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Finds out which instances are gone. A node in trouble opens a roll call in the record, and every instance that reads
 * the record answers there. An instance that has not answered after {@link RecoveryTimes#ROLL_CALL_NANOS} has not read
 * the record since the roll call was opened, so its {@link Fence} has closed. Used only by the polling thread.
 *
 * <p>An application that needs the cluster in order to start may crash before a roll call has ended. A young node
 * therefore notes in the record how long the roll call has lasted, and the next process continues from there.
 */
final class RollCall {

    private final long startNanos;
    private final Durations<Boolean> trouble = new Durations<>();

    /** The nodes that this node has reached at some time during the roll call. */
    private final Set<String> reached = new HashSet<>();

    /** The directory IDs of the members that are known to have been in the record at some time. */
    private final Set<String> listed = new HashSet<>();

    private long number;
    private long polledNanos;

    /** For how long this node or its predecessors have watched the roll call. */
    private long watchedNanos;

    private long ownWatchNanos;
    private long steadyNanos;

    /** The roll call that was open before the present trouble began, or -1 before the first poll. */
    private long earlierNumber = -1;

    RollCall(long startNanos) {
        this.startNanos = startNanos;
    }

    /** Returns the change of the record that opens, repeats or closes the roll call, if one is necessary. */
    Optional<Consumer<ClusterRecord>> maintain(ClusterRecord seen, NodeView view, boolean inTrouble, long now) {
        long stepNanos = Math.min(now - polledNanos, RecoveryTimes.MAX_STEP_NANOS);
        watchedNanos += stepNanos;
        ownWatchNanos += stepNanos;
        steadyNanos = stepNanos == RecoveryTimes.MAX_STEP_NANOS ? 0 : steadyNanos + stepNanos;
        polledNanos = now;
        if (seen.rollCall != number) {
            number = seen.rollCall;
            watchedNanos = 0;
            ownWatchNanos = 0;
            steadyNanos = 0;
            reached.clear();
        }
        watchedNanos = Math.max(watchedNanos, TimeUnit.SECONDS.toNanos(seen.watchedSeconds));
        reached.addAll(view.connected());
        listed.addAll(seen.instances.keySet());
        listed.removeIf(id -> !seen.instances.containsKey(id) && !view.members().containsValue(id));
        boolean young = now - startNanos < RecoveryTimes.YOUNG_NANOS;
        long patienceNanos = young && view.connected().isEmpty()
                ? RecoveryTimes.SHORT_PATIENCE_NANOS
                : view.isInCluster() && seen.rebuildsGroups()
                        ? RecoveryTimes.MEMBER_PATIENCE_NANOS
                        : RecoveryTimes.ROLL_CALL_PATIENCE_NANOS;
        boolean calls = trouble.lasting(Set.of(inTrouble), patienceNanos, now).contains(true);
        earlierNumber = inTrouble && earlierNumber >= 0 ? earlierNumber : number;
        // An instance may crash after it has answered, so a roll call is repeated for as long as the trouble lasts.
        boolean opens = calls
                && (number == 0
                        || watchedNanos >= 2 * RecoveryTimes.ROLL_CALL_NANOS
                        || isOutdated(seen, view)
                        || hasLostFounder(seen, view));
        boolean closes = !inTrouble && number != 0 && watchedNanos >= 3 * RecoveryTimes.ROLL_CALL_NANOS;
        if (opens || closes) {
            long watched = number;
            return Optional.of(
                    opens
                            ? record -> RecordMachine.openRollCall(record, watched, view)
                            : record -> RecordMachine.closeRollCall(record, watched));
        } else if (number != 0 && silence().unanswered(seen, true).stream().anyMatch(Instance::member)) {
            // A member runs without its meeting place. The next process must take its full time to find that member.
            return noteProgress(seen, 0);
        } else if (number != 0 && young && inTrouble) {
            return noteProgress(seen, TimeUnit.NANOSECONDS.toSeconds(watchedNanos));
        }
        return Optional.empty();
    }

    /** Returns whether a member that is now absent has given a sign of life before it vanished. */
    private boolean isOutdated(ClusterRecord seen, NodeView view) {
        return seen.members().stream()
                .anyMatch(one ->
                        ((number == earlierNumber && seen.answered.contains(one.id())) || reached.contains(one.name()))
                                && !view.isPresent(one.name(), one.id())
                                && !view.connected().contains(one.name()));
    }

    /** Returns whether the founder has given a sign of life during this roll call, but may have crashed since. */
    private boolean hasLostFounder(ClusterRecord seen, NodeView view) {
        Instance founder = seen.instances.get(seen.founder);
        // The limit spares the meeting place if this node cannot connect to a living founder.
        return founder != null
                && !silence().unanswered(seen, false).contains(founder)
                && watchedNanos
                        >= (view.connected().contains(founder.name())
                                ? RecoveryTimes.STRICT_ROLL_CALL_NANOS
                                : RecoveryTimes.SHORT_PATIENCE_NANOS);
    }

    private Optional<Consumer<ClusterRecord>> noteProgress(ClusterRecord seen, long seconds) {
        return seconds == seen.watchedSeconds
                ? Optional.empty()
                : Optional.of(record -> RecordMachine.noteProgress(record, seen, seconds));
    }

    /** Notes that the record has listed these directories, although this node may not have seen them there. */
    void addListed(Collection<String> ids) {
        listed.addAll(ids);
    }

    Silence silence() {
        Length length = watchedNanos >= RecoveryTimes.ROLL_CALL_NANOS && ownWatchNanos >= RecoveryTimes.OWN_WATCH_NANOS
                ? Length.FULL
                : watchedNanos >= RecoveryTimes.STRICT_ROLL_CALL_NANOS && steadyNanos >= RecoveryTimes.STEADY_NANOS
                        ? Length.STRICT
                        : Length.SHORT;
        return new Silence(number, length, Set.copyOf(reached));
    }

    /**
     * Returns the absent members that have left the record without leaving this node's outdated list of members. Once
     * the roll call has ended, they are fenced like the silent instances, because a running instance lists itself
     * again.
     */
    Set<String> departed(ClusterRecord record, NodeView view) {
        Set<String> departed = view.members(false);
        departed.removeAll(reached);
        view.members().forEach((name, id) -> {
            if (record.instances.containsKey(id) || !(listed.contains(id) || Identities.isAbandoned(id))) {
                departed.remove(name);
            }
        });
        return departed;
    }
}
