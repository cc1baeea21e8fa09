package io.elastickv.embedded.internal.transaction.draft;

import io.elastickv.api.Bytes;
import io.elastickv.api.Fence;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.collection.EvictionMarks;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.Patch;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.ExpiryRule;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A draft is the uncommitted state of one attempt to run a transaction. Several calls of transactions or functions can
 * share one draft. The calls run in turn, and each call sees the writes of the calls before it. The draft holds the
 * keys that the calls have read, and the writes of the finished calls. Only one thread at a time may use a draft.
 *
 * <p>If several calls write the same key, each write is committed as a separate step, so that watches see every change.
 * Overwritten writes can be left out only if the key is known to have no watch.
 */
public final class Draft {

    /** An expiry time that is at most this far in the future may have passed by the time of the commit. */
    private static final long IMMINENT_EXPIRY_MILLIS = 10_000;

    /**
     * The state of a key after an uncommitted write.
     *
     * @param value the new value, or null if the key is deleted. This component is meaningless if
     *     {@link #keepsStoredValue} returns true.
     * @param version normally 0. If the uncommitted writes have changed nothing but the key's expiry, the key keeps its
     *     stored version, and this component holds that version.
     * @param onlyExpiry whether this write leaves the value unchanged
     */
    public record Write(@Nullable Bytes value, ExpiryChange expiry, long version, boolean onlyExpiry) {
        public static final Write DELETION = new Write(null, ExpiryChange.NEVER, 0, false);

        public boolean keepsStoredValue() {
            return version != 0;
        }

        public boolean isPut() {
            return value != null && !onlyExpiry;
        }

        public int valueBytes() {
            return value == null || onlyExpiry ? 0 : value.length();
        }

        Command.Step toStep(Bytes key) {
            byte[] array = UnsafeBytes.array(key);
            if (value == null) {
                return new Command.Delete(array, Precondition.ALWAYS, false);
            }
            return onlyExpiry
                    ? new Command.Expire(array, expiry, ExpiryRule.ALWAYS)
                    : new Command.Put(array, UnsafeBytes.array(value), Precondition.ALWAYS, expiry, false);
        }
    }

    public final ReadSet reads = new ReadSet();

    /**
     * The keys whose stored state a call has actually read. Keys that were only fetched in advance are not included.
     */
    public final Set<Bytes> readKeys = new LinkedHashSet<>();

    public final Set<Fence> fences = new LinkedHashSet<>();

    private final Map<Bytes, Write> latestWrites = new LinkedHashMap<>();
    private final List<Command.Step> steps = new ArrayList<>();

    /**
     * The latest write of each internal (system) key. Watches never see these keys, so the earlier writes need not be
     * committed.
     */
    private final Map<Bytes, Write> systemWrites = new LinkedHashMap<>();

    /**
     * Combines the stored entries with the uncommitted writes, so that a transaction that reads a key range sees both.
     * Null until the first range is read. From then on, every write is added immediately, even if the transaction code
     * that made the write has not returned yet.
     */
    private @Nullable RangeOverlay overlay;

    /** Whether every call that has written a key may commit although the memory of a node is full. */
    boolean allowedOnFullNode = true;

    /** Whether every call that has written a key may at least use the reserve of a full node. */
    boolean mayUseReserve = true;

    /** The keys whose latest value a Redis client has written, and that the commit marks as evictable. */
    public final Set<Bytes> markedKeys = new LinkedHashSet<>();

    /** Returns true for a key that probably nobody is watching. */
    private final Predicate<Bytes> isProbablyUnwatched;

    private long bytes;

    /** The part of {@link #bytes} that belongs to overwritten puts, which the commit will probably leave out. */
    private long overwrittenBytes;

    private boolean hasImminentExpiry;

    public Draft(Predicate<Bytes> isProbablyUnwatched) {
        this.isProbablyUnwatched = isProbablyUnwatched;
    }

    /** Returns the latest write of a key by a finished call, or null if there is none. */
    public @Nullable Write latestWrite(Bytes key) {
        Write write = latestWrites.get(key);
        return write != null ? write : systemWrites.get(key);
    }

    /** Returns the application's keys that finished calls have written. */
    public Set<Bytes> writtenKeys() {
        return latestWrites.keySet();
    }

    /** Adds a write of a call that has finished. */
    public void add(Bytes key, Write write, long nowMillis) {
        if (ReservedKeys.isServiceState(UnsafeBytes.array(key))) {
            Write replaced = systemWrites.put(key, write);
            bytes += write.valueBytes() - (replaced == null ? 0 : replaced.valueBytes());
            return;
        }
        if (!write.onlyExpiry()) {
            markedKeys.remove(key);
        }
        Write previous = latestWrites.put(key, write);
        if (previous != null && previous.isPut() && write.isPut() && (isPage(key) || isProbablyUnwatched.test(key))) {
            overwrittenBytes += key.length() + previous.valueBytes();
        }
        steps.add(write.toStep(key));
        bytes += key.length() + write.valueBytes();
        hasImminentExpiry |= write.expiry instanceof ExpiryChange.At at
                ? at.epochMillis() <= nowMillis || at.epochMillis() - nowMillis <= IMMINENT_EXPIRY_MILLIS
                : write.expiry instanceof ExpiryChange.After after && after.millis() <= 0;
    }

    /**
     * Returns whether one of the uncommitted writes sets an expiry time so near that the key may be gone when the
     * commit is applied. If so, no further transaction may be added to the same commit. An added transaction would see
     * the uncommitted writes, but could not know whether that key will still exist.
     */
    public boolean hasImminentExpiry() {
        return hasImminentExpiry;
    }

    /** Returns the total size of the keys and values to write. */
    public long bytes() {
        return bytes;
    }

    /** Returns the expected size of the keys and values in the commit, which leaves out some overwritten puts. */
    public long committedBytes() {
        return bytes - overwrittenBytes;
    }

    /** Returns whether a key holds a page of a collection. A page cannot be watched. */
    private static boolean isPage(Bytes key) {
        return HiddenKeys.spaceOf(key) == HiddenKeys.PAGE;
    }

    public boolean hasWrites() {
        return !steps.isEmpty() || !systemWrites.isEmpty();
    }

    /**
     * Returns the batches that commit the writes collected in this draft. The batches apply only under two conditions.
     * The data that was read must be unchanged. Every lock that a call has required (a fence) must still be held.
     *
     * <p>If a transaction puts the same key twice in a row, the commit can leave out the first put, unless a watch must
     * report both values. This method leaves the put out if this node's replica shows no watch on the key. The replica
     * may be outdated, so the method also adds the condition that the key is still unwatched when the commit is
     * applied. If the key turns out to be watched, the commit fails, and the transaction's next attempt sends both
     * puts.
     *
     * @param withPatches whether the cluster supports steps that contain only the changed part of a value
     */
    public SlotBatches toBatches(boolean withPatches) {
        SlotBatches batches = new SlotBatches();
        Set<Bytes> unwatched = new LinkedHashSet<>();
        Collection<Command.Step> needed = withoutOverwrittenPuts(
                key -> unwatched.contains(key) || isPage(key) || (isProbablyUnwatched.test(key) && unwatched.add(key)));
        Set<Bytes> patched = new HashSet<>();
        for (Command.Step step : needed) {
            Patch patch = withPatches && !readKeys.isEmpty() && batches.mayPatch(step.key()) ? toPatch(step) : null;
            if (patch != null) {
                patched.add(UnsafeBytes.wrap(patch.key()));
            }
            batches.add(patch != null ? patch : step);
        }
        for (Bytes key : markedKeys) {
            byte[] mark = EvictionMarks.markOf(UnsafeBytes.array(key));
            batches.add(new Command.Put(mark, new byte[0], Precondition.ALWAYS, ExpiryChange.NEVER, false));
        }
        unwatched.forEach(key -> batches.require(UnsafeBytes.array(key), new Precondition.Unwatched()));
        systemWrites.forEach((key, write) -> batches.add(write.toStep(key)));
        // A patch already requires its key to be unchanged.
        reads.requireUnchanged(
                patched.isEmpty()
                        ? readKeys
                        : readKeys.stream()
                                .filter(key -> !patched.contains(key))
                                .toList(),
                batches);
        fences.forEach(batches::require);
        return batches;
    }

    /** Returns a patch that can replace the step, or null. Only a put of a key whose value was read can be replaced. */
    private @Nullable Patch toPatch(Command.Step step) {
        Bytes key = UnsafeBytes.wrap(step.key());
        if (step instanceof Command.Put put && readKeys.contains(key)) {
            StoredValue stored = reads.fetchedEntry(key);
            return stored == null ? null : Patch.insteadOf(put, stored);
        }
        return null;
    }

    /**
     * Returns the steps without redundant puts. A put is redundant if the next step for the same key is another put.
     *
     * <p>Dropping the first of two puts to a key does not lose the key's expiry. Suppose that put A sets an expiry, and
     * that the following put B asks to keep the key's current expiry. A's expiry was copied into B when B was recorded,
     * so B has the same effect without A.
     */
    private Collection<Command.Step> withoutOverwrittenPuts(Predicate<Bytes> mayOmit) {
        if (steps.size() == latestWrites.size()) {
            return steps;
        }
        Deque<Command.Step> needed = new ArrayDeque<>();
        Map<Bytes, Command.Step> nextSteps = new HashMap<>();
        for (int i = steps.size() - 1; i >= 0; i--) {
            Command.Step step = steps.get(i);
            Bytes key = UnsafeBytes.wrap(step.key());
            Command.Step next = nextSteps.put(key, step);
            if (!(step instanceof Command.Put && next instanceof Command.Put && mayOmit.test(key))) {
                needed.addFirst(step);
            }
        }
        return needed;
    }

    /** Returns the view for range reads, or null if no range has been read. */
    public @Nullable RangeOverlay overlay() {
        return overlay;
    }

    /** Creates the view for range reads from the writes so far. */
    public RangeOverlay createOverlay() {
        RangeOverlay created = new RangeOverlay(reads);
        writtenKeys().forEach(key -> created.update(key, latestWrite(key)));
        overlay = created;
        return created;
    }

    /** Records what a call that has written keys may do on a full node. */
    public void restrict(boolean callAllowedOnFullNode, boolean callMayUseReserve) {
        allowedOnFullNode &= callAllowedOnFullNode;
        mayUseReserve &= callMayUseReserve || callAllowedOnFullNode;
    }
}
