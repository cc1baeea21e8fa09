package io.elastickv.embedded.internal.transaction.draft;

import static io.elastickv.embedded.internal.command.query.TransactionQuery.Read.NO_VERSION;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.command.query.TransactionAnswer.Found;
import io.elastickv.embedded.internal.command.query.TransactionAnswer.Verdict;
import io.elastickv.embedded.internal.command.query.TransactionQuery;
import io.elastickv.embedded.internal.command.query.TransactionQuery.Check;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The reads that a transaction has made in consecutive slots of one shard. The class also tracks up to which version of
 * the shard each read is known to be valid.
 *
 * <p>Each answer from the shard lists short hashes of the keys that have changed since the previous answer. If the hash
 * of a key that the transaction has read is not listed, the read is still valid. If the hash is listed, the key may
 * have changed, and the read is called <em>doubtful</em>. A later query checks each doubtful read individually.
 */
final class ShardReads {

    /** With at most this many reads, checking every read is cheaper than asking the shard for a list of its changes. */
    private static final int FEW_READS = 8;

    /**
     * A query, together with the reads that it checks.
     *
     * @param checked the read of each check, in the order of the checks
     */
    record Request(ShardReads shard, TransactionQuery.Read query, List<RecordedRead> checked) {}

    final int firstSlot;
    private int lastSlot;

    /**
     * The recorded reads, grouped by fingerprint. A fingerprint is a number that combines a key's slot with a short
     * hash of the key. Range reads are stored under a special fingerprint that stands for the whole slot.
     */
    private final NavigableMap<Integer, List<RecordedRead>> reads = new TreeMap<>();

    /**
     * The reads whose data may have changed. Each read is mapped to the last version at which the read is known to have
     * been valid.
     */
    private final Map<RecordedRead, Long> doubtful = new LinkedHashMap<>();

    /**
     * The shard's version in the latest answer. Except for the reads in {@link #doubtful}, all reads were valid at this
     * version.
     */
    private long version = NO_VERSION;

    /** The value of {@link #version} before the current round of queries. */
    private long versionBeforeRound = NO_VERSION;

    /** A version that the shard had reached at or before the time of the snapshot. */
    private long versionBeforeSnapshot = NO_VERSION;

    /**
     * An upper bound for the version that the shard had at the time of the snapshot. {@link Long#MAX_VALUE} if no bound
     * is known yet.
     */
    private long versionAfterSnapshot = Long.MAX_VALUE;

    /** The time of the shard's leader in the latest answer, or 0 if it is unknown. */
    private long nowMillis;

    /** No read expires before this time. */
    private long expiresAtMillis = Long.MAX_VALUE;

    ShardReads(int firstSlot, int lastSlot) {
        this.firstSlot = firstSlot;
        this.lastSlot = lastSlot;
    }

    int lastSlot() {
        return lastSlot;
    }

    long nowMillis() {
        return nowMillis;
    }

    private static int fingerprint(RecordedRead read) {
        return read instanceof RecordedRead.OfKey one
                ? Found.fingerprint(KeySlot.of(one.key), one.key)
                : Found.wholeSlot(((RangeReads) read).slot);
    }

    Stream<RecordedRead> all() {
        return reads.values().stream().flatMap(List::stream);
    }

    /**
     * Registers data from the shard's latest answer. The data is either a new read, or a further page of an existing
     * range read.
     */
    void add(RecordedRead read) {
        List<RecordedRead> same = reads.computeIfAbsent(fingerprint(read), absent -> new ArrayList<>(1));
        if (!same.contains(read)) {
            same.add(read);
        }
        noteExpiry(read);
    }

    private void noteExpiry(RecordedRead read) {
        if (read.expiresAtMillis() != 0) {
            expiresAtMillis = Math.min(expiresAtMillis, read.expiresAtMillis());
        }
    }

    /**
     * Returns whether a change with the version {@code changeVersion} certainly happened no later than the snapshot. If
     * that change is a key's latest change, the key's current value is also its value in the snapshot.
     */
    boolean precedesSnapshot(long changeVersion) {
        return changeVersion <= versionBeforeSnapshot;
    }

    /** Returns whether all reads are known to have been valid at the time of the snapshot. */
    boolean isConfirmed() {
        return reads.isEmpty()
                || (version >= versionAfterSnapshot
                        && doubtful.values().stream().allMatch(since -> since >= versionAfterSnapshot));
    }

    void beginRound() {
        versionBeforeRound = version;
    }

    /**
     * Records that the transaction's snapshot has moved to a later time. The snapshot is the point in time that all
     * reads of the transaction must reflect. The new time is a moment during the queries that the transaction has just
     * sent to its shards in parallel.
     *
     * @param answeredBefore true if it is certain that this shard produced its latest answer at or before the new time
     *     of the snapshot
     * @param answeredAt whether the new time is the time of the shard's answer
     */
    void moveSnapshot(boolean answeredBefore, boolean answeredAt) {
        versionBeforeSnapshot = answeredBefore ? version : versionBeforeRound;
        versionAfterSnapshot = answeredAt ? version : Long.MAX_VALUE;
    }

    /**
     * Returns the next query for a cluster in which the third version is active.
     *
     * @param confirming whether the query must recheck all earlier reads that may be outdated. Pass true if the
     *     transaction's snapshot has moved to a later time. With false, the query rechecks those reads only if there
     *     are few of them. That check is a precaution: the query's own answer may move the snapshot, and a second query
     *     would then be needed.
     */
    Request request(List<byte[]> keys, int maxValueBytes, RangeQuery.@Nullable Page page, boolean confirming) {
        boolean doubtAll = reads.size() <= FEW_READS || version == NO_VERSION;
        return request(keys, maxValueBytes, page, doubtAll, doubtAll || confirming || doubtful.size() <= FEW_READS);
    }

    /**
     * Builds a transaction's read query for this shard while cluster version 2 is active. In that version, one query
     * cannot both fetch new keys and verify that the keys read earlier are unchanged. If {@code keys} is not empty, the
     * query only fetches those keys. If {@code keys} is empty, the query verifies all earlier reads.
     */
    Request requestWithoutJournal(List<byte[]> keys, int maxValueBytes) {
        return request(keys, maxValueBytes, null, true, keys.isEmpty());
    }

    /** Returns a query that only checks all earlier reads. Needs cluster version 3. */
    Request requestCheckOfAll() {
        return request(List.of(), 0, null, true, true);
    }

    private Request request(
            List<byte[]> keys,
            int maxValueBytes,
            RangeQuery.@Nullable Page page,
            boolean doubtAll,
            boolean withChecks) {
        if (doubtAll) {
            all().forEach(read -> doubtful.putIfAbsent(read, version));
        }
        List<Check> checks = new ArrayList<>();
        List<RecordedRead> checked = new ArrayList<>();
        if (withChecks) {
            doubtful.forEach((read, since) -> read.requirements().forEach(requirement -> {
                checks.add(new Check(requirement, since));
                checked.add(read);
            }));
        }
        long changesAfter = doubtAll ? NO_VERSION : version;
        return new Request(
                this,
                new TransactionQuery.Read(firstSlot, lastSlot, keys, maxValueBytes, page, checks, changesAfter, 0),
                checked);
    }

    /**
     * Updates the validity of the earlier reads from an answer.
     *
     * @return {@code CHANGED} if there is a conflict, and {@code UNCHANGED} if the checked data has not changed.
     *     {@code EQUAL} if some data matches the earlier read now, but may have changed and changed back.
     */
    Verdict update(Request request, Found answer) {
        List<Integer> changes = answer.changes();
        (changes == null ? all() : changes.stream().flatMap(this::affectedBy))
                .forEach(read -> doubtful.putIfAbsent(read, version));
        version = answer.version();
        nowMillis = answer.nowMillis();
        versionAfterSnapshot = Math.min(versionAfterSnapshot, version);

        Map<RecordedRead, Verdict> verdicts = new LinkedHashMap<>();
        Iterator<RecordedRead> checked = request.checked().iterator();
        answer.verdicts().forEach(verdict -> verdicts.merge(checked.next(), verdict, ShardReads::worse));
        Verdict result = Verdict.UNCHANGED;
        for (Map.Entry<RecordedRead, Verdict> verdict : verdicts.entrySet()) {
            if (verdict.getValue() != Verdict.CHANGED) {
                doubtful.remove(verdict.getKey());
                result = worse(result, verdict.getValue());
            } else if (!verdict.getKey().discardUnused()) {
                return Verdict.CHANGED;
            }
        }
        return hasExpired() ? Verdict.CHANGED : result;
    }

    private static Verdict worse(Verdict one, Verdict other) {
        return one.compareTo(other) >= 0 ? one : other;
    }

    private Stream<RecordedRead> affectedBy(int change) {
        int slot = Found.slotOf(change);
        Collection<List<RecordedRead>> affected = change == Found.wholeSlot(slot)
                ? reads.subMap(change, true, Found.wholeSlot(slot) + (Found.wholeSlot(1) - 1), true)
                        .values()
                : List.of(reads.getOrDefault(change, List.of()), reads.getOrDefault(Found.wholeSlot(slot), List.of()));
        return affected.stream().flatMap(List::stream);
    }

    /** An expiry is not a write, so the list of changes does not reveal it. */
    private boolean hasExpired() {
        if (nowMillis >= expiresAtMillis) {
            expiresAtMillis = Long.MAX_VALUE;
            all().forEach(read -> {
                if (read.expiresAtMillis() != 0 && read.expiresAtMillis() <= nowMillis) {
                    read.discardUnused();
                }
                noteExpiry(read);
            });
        }
        return nowMillis >= expiresAtMillis;
    }

    /**
     * Splits this record of a transaction's past reads, because another shard now owns the slots after {@code slot}.
     * The reads of those slots move to the returned instance. That instance also inherits the version numbers that tell
     * up to which point the reads are known to be valid. The numbers remain usable, because a slot's version keeps
     * growing when the slot moves to another shard.
     */
    ShardReads splitAfter(int slot) {
        ShardReads upper = new ShardReads(slot + 1, lastSlot);
        upper.version = version;
        upper.nowMillis = nowMillis;
        upper.versionBeforeRound = versionBeforeRound;
        upper.versionBeforeSnapshot = versionBeforeSnapshot;
        upper.versionAfterSnapshot = versionAfterSnapshot;
        Map<Integer, List<RecordedRead>> moved = reads.tailMap(Found.wholeSlot(slot + 1));
        moved.values().stream().flatMap(List::stream).forEach(read -> {
            upper.add(read);
            Long since = doubtful.remove(read);
            if (since != null) {
                upper.doubtful.put(read, since);
            }
        });
        moved.clear();
        lastSlot = slot;
        return upper;
    }
}
