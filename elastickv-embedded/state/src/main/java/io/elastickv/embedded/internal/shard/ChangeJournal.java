package io.elastickv.embedded.internal.shard;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.query.TransactionAnswer.Found;
import io.elastickv.embedded.internal.common.KeyInterval;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Records which keys have recently changed on one replica (ADR 0044). A transaction can use the journal to check that
 * its reads are still valid, without repeating the reads. The journal starts when a transaction first reads from the
 * replica, and is dropped after transactions have stopped reading.
 *
 * <p>The journal of recently changed keys has a bounded size and is not replicated. The journal never misses a change,
 * but may report a change that did not happen. A transaction that gets a false report while checking its reads only
 * needs one more request. Only the thread that applies log entries may use the journal.
 */
final class ChangeJournal {

    /**
     * The maximum number of changes that the journal keeps. Beyond this number, checking all reads of a transaction
     * again is cheaper than sending the list of changes.
     */
    static final int CAPACITY = 2_048;

    /**
     * The journal is dropped after this many commands have been applied without any transaction reading from the
     * replica.
     */
    static final int IDLE_COMMANDS = 100_000;

    private final long versionOffset;
    private final int[] fingerprints = new int[CAPACITY];
    private final long[] versions = new long[CAPACITY];
    private final AbsentKeys absentKeys;
    private final RangeChanges rangeChanges = new RangeChanges();

    /** The position of the next change in the two arrays, which form a ring. */
    private int next;

    /** The ring contains all changes after this version. */
    private long floor;

    private long lastExpiryChange;
    private long commandVersion;
    private int idleCommands;

    /**
     * Starts a journal.
     *
     * @param version the version of the last applied command
     * @param versionOffset the difference between a command's version and its log index
     */
    public ChangeJournal(long version, long versionOffset) {
        this.versionOffset = versionOffset;
        this.floor = version;
        this.lastExpiryChange = version;
        this.absentKeys = new AbsentKeys(version);
    }

    /**
     * Records that the changes reported from now on belong to the command at the given log index. Returns false if no
     * transaction has used the journal for a long time, in which case the caller should drop the journal.
     */
    boolean beginCommand(long index) {
        commandVersion = index + versionOffset;
        return ++idleCommands <= IDLE_COMMANDS;
    }

    public void markUsed() {
        idleCommands = 0;
    }

    /**
     * Records a key as changed when a transaction locks the key for writing, before the write is applied. The writing
     * transaction may commit in another shard while the write is still pending here. If only applied writes were
     * recorded, a second transaction that had read the key would wrongly conclude that its read is still current.
     */
    void locked(byte[] key) {
        append(Found.fingerprint(KeySlot.of(key), key));
    }

    void written(int slot, byte[] key) {
        append(Found.fingerprint(slot, key));
        rangeChanges.changed(slot, key, commandVersion);
    }

    void expiryChanged(int slot, byte[] key) {
        written(slot, key);
        lastExpiryChange = commandVersion;
    }

    void removed(int slot, byte[] key) {
        written(slot, key);
        absentKeys.removed(slot, key, commandVersion);
    }

    void removed(int slot, KeyInterval keys) {
        append(Found.wholeSlot(slot));
        rangeChanges.changed(slot, keys, commandVersion);
        absentKeys.removed(slot, keys, commandVersion);
    }

    private void append(int fingerprint) {
        floor = Math.max(floor, versions[next]);
        fingerprints[next] = fingerprint;
        versions[next] = commandVersion;
        next = (next + 1) % CAPACITY;
    }

    /** Returns the fingerprints of the changes after a version, or null if the journal does not reach back so far. */
    public @Nullable List<Integer> changesAfter(long version) {
        if (version < floor) {
            return null;
        }
        List<Integer> changes = new ArrayList<>();
        for (int age = 1; age <= CAPACITY && versions[Math.floorMod(next - age, CAPACITY)] > version; age++) {
            changes.add(fingerprints[Math.floorMod(next - age, CAPACITY)]);
        }
        return changes;
    }

    /**
     * Returns a version after which no command has changed a key's expiry time without also writing the key's value.
     */
    public long lastExpiryChange() {
        return lastExpiryChange;
    }

    /** Returns a version since which a key has been absent without interruption. The key must be absent now. */
    public long absentSince(int slot, byte[] key) {
        return absentKeys.absentSince(slot, key);
    }

    /** Returns whether it is certain that a key was removed after a version. */
    public boolean wasRemovedAfter(int slot, byte[] key, long version) {
        return absentKeys.wasRemovedAfter(slot, key, version);
    }

    /** Records the changed keys of a slot from now on, because a transaction has read a range of the slot. */
    public void followRanges(int slot, long presentVersion) {
        rangeChanges.follow(slot, presentVersion);
    }

    /** Returns whether it is certain that no key in a range has changed after a version. */
    public boolean isUnchanged(int slot, KeyInterval keys, long version) {
        return rangeChanges.isUnchanged(slot, keys, version);
    }
}
