package io.elastickv.embedded.internal.simulation;

import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Checks the events of all watch subscribers against the writes and against each other. Every write stores a unique
 * value. A subscriber must receive each change of a key exactly once and in order. The only exception is the period
 * from a RESET event to the next SYNCED event.
 */
final class WatchHistory {

    static final String PROPERTY = "watches";

    /** A write of a value, or a delete of an existing key if the value is null. */
    private record Write(
            ServiceCall call, Bytes key, @Nullable Bytes value) {}

    /** Two changes of a key that a subscriber received one after the other. */
    private record Step(Events subscriber, Bytes key, long fromVersion, long toVersion) {}

    private final List<Write> writes = new ArrayList<>();
    private final Map<List<Bytes>, Write> writesByKeyAndValue = new HashMap<>();
    private final Map<Bytes, NavigableSet<Long>> versions = new HashMap<>();
    private final List<Step> steps = new ArrayList<>();
    private final List<Events> subscribers = new ArrayList<>();
    private final Set<Write> delivered = new HashSet<>();

    /** The events that one subscriber has received since its last RESET. */
    final class Events {
        private final int number = subscribers.size();
        private final List<Bytes> keys;
        private final Map<Bytes, Change<Bytes, Bytes>> latest = new HashMap<>();
        private final Set<Write> received = new HashSet<>();
        private final Map<Bytes, Integer> deletes = new HashMap<>();

        /** The subscriber must receive every write that starts after this stamp. */
        private long completeSince = Long.MAX_VALUE;

        /** Whether the subscriber has received the current values, so that it knows which keys are absent. */
        private boolean hasState;

        private Events(List<Bytes> keys) {
            this.keys = keys;
        }

        void startsAt(long stamp) {
            completeSince = stamp;
        }

        /** Returns whether the subscriber is receiving every change, as opposed to the current values after a RESET. */
        boolean isComplete() {
            return completeSince != Long.MAX_VALUE;
        }

        /**
         * Checks that the previous value that an event reports equals the value of the key's preceding event. Returns a
         * description of the mismatch, if there is one.
         */
        @Nullable
        String checkPrevious(Change<Bytes, Bytes> change, @Nullable Bytes previous) {
            Change<Bytes, Bytes> before = latest.get(change.key());
            return before == null || !isComplete() || Objects.equals(previous, before.value())
                    ? null
                    : this + " received " + describe(change) + " with the wrong previous value "
                            + (previous == null ? null : previous.toUtf8());
        }

        /** Records an event, and returns a description of the problem if the event is wrong. */
        @Nullable
        String received(Change<Bytes, Bytes> change, long stamp) {
            if (change.kind() == Change.Kind.RESET) {
                latest.clear();
                received.clear();
                deletes.clear();
                completeSince = Long.MAX_VALUE;
            } else if (change.kind() == Change.Kind.SYNCED) {
                completeSince = stamp;
                hasState = true;
            } else {
                String problem = changed(Objects.requireNonNull(change.key()), change);
                return problem == null ? null : this + " received " + describe(change) + ", " + problem;
            }
            return null;
        }

        private @Nullable String changed(Bytes key, Change<Bytes, Bytes> change) {
            Change<Bytes, Bytes> before = latest.put(key, change);
            hasVersion(key, change.version());
            if (!keys.contains(key)) {
                return "but does not watch that key";
            }
            if (before != null && change.version() < before.version()) {
                return "after the later change " + describe(before);
            }
            if (before != null && isComplete()) {
                steps.add(new Step(this, key, before.version(), change.version()));
            }
            Bytes value = change.value();
            if (value == null) {
                deletes.merge(key, 1, Integer::sum);
                return before != null && before.value() == null ? "but the key was already deleted" : null;
            }
            Write write = writesByKeyAndValue.get(List.of(key, value));
            if (write == null) {
                return "which nobody has written";
            }
            delivered.add(write);
            if (!received.add(write)) {
                return "for the second time";
            }
            return null;
        }

        private @Nullable String undelivered(Map<Bytes, Bytes> finalValues) {
            if (!isComplete()) {
                return "SYNCED";
            }
            for (Bytes key : keys) {
                Change<Bytes, Bytes> last = latest.get(key);
                if (last == null
                        ? hasState && finalValues.containsKey(key)
                        : !Objects.equals(last.value(), finalValues.get(key))) {
                    return "the last change of " + key.toUtf8();
                }
            }
            Map<Bytes, Integer> unmatchedDeletes = new HashMap<>(deletes);
            for (Write write : writes) {
                boolean applied = write.call.result == ServiceCall.Result.OK || delivered.contains(write);
                if (applied && write.call.began > completeSince && keys.contains(write.key)) {
                    if (write.value == null
                            ? unmatchedDeletes.merge(write.key, -1, Integer::sum) < 0
                            : !received.contains(write)) {
                        return "the change of " + write.key.toUtf8() + " by the " + write.call;
                    }
                }
            }
            return null;
        }

        @Override
        public String toString() {
            return "subscriber " + number;
        }
    }

    static String describe(Change<Bytes, Bytes> change) {
        Bytes key = change.key();
        Bytes value = change.value();
        return change.kind()
                + (key == null ? "" : " " + key.toUtf8() + " in version " + change.version())
                + (value == null ? "" : " = " + value.toUtf8());
    }

    Events newSubscriber(List<Bytes> keys) {
        Events events = new Events(keys);
        subscribers.add(events);
        return events;
    }

    /** Records that a call is about to write a value. */
    void writes(ServiceCall call, Bytes key, Bytes value) {
        Write write = new Write(call, key, value);
        writes.add(write);
        writesByKeyAndValue.put(List.of(key, value), write);
    }

    /** Records that a call has deleted an existing key. */
    void deleted(ServiceCall call, Bytes key) {
        writes.add(new Write(call, key, null));
    }

    /** Records that a change of the key has the given version. */
    void hasVersion(Bytes key, long version) {
        versions.computeIfAbsent(key, any -> new TreeSet<>()).add(version);
    }

    /** Describes a change that a subscriber still has to receive, or returns null if all subscribers are up to date. */
    @Nullable
    String undelivered(Map<Bytes, Bytes> finalValues) {
        check();
        for (Events subscriber : subscribers) {
            String missing = subscriber.undelivered(finalValues);
            if (missing != null) {
                return subscriber + " has not received " + missing;
            }
        }
        return null;
    }

    /**
     * Checks that no subscriber has skipped a change or received a change that did not happen.
     *
     * @throws Violation if the check fails
     */
    void check() {
        for (Step step : steps) {
            Long next = versions.get(step.key).higher(step.fromVersion);
            if (next != null && next < step.toVersion) {
                throw new Violation(
                        PROPERTY, step.subscriber + " skipped version " + next + " of " + step.key.toUtf8());
            }
        }
        for (Write write : writes) {
            if (write.call.result == ServiceCall.Result.NOT_APPLIED && delivered.contains(write)) {
                throw new Violation("not applied", "a subscriber received the change of the " + write.call);
            }
        }
    }
}
