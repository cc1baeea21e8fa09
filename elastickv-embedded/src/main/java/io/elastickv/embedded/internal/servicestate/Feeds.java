package io.elastickv.embedded.internal.servicestate;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.ChangePosition;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.CursorRange;
import io.elastickv.embedded.internal.command.HistoryCommand;
import io.elastickv.embedded.internal.command.KeyChange;
import io.elastickv.embedded.internal.command.KeySelector;
import io.elastickv.embedded.internal.command.LimitHistory;
import io.elastickv.embedded.internal.command.SlotAnswer;
import io.elastickv.embedded.internal.command.SlotQuery;
import io.elastickv.embedded.internal.command.WatchCommand;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Records the changes of the keys that are watched on a shard, and bounds their history (ADR 0030 and 0035). Changing a
 * constant of this class changes how the log is applied.
 */
public final class Feeds {
    /**
     * The size and the age of the history after the last command. The two times may be too early, but never too late,
     * and are {@link Long#MAX_VALUE} if nothing can expire.
     *
     * @param oldestMillis the log time of the oldest change
     * @param nextExpiryMillis the log time at which the first watch registration expires
     */
    public record Usage(long bytes, long oldestMillis, long nextExpiryMillis) {
        static final Usage UNWATCHED = new Usage(0, Long.MAX_VALUE, Long.MAX_VALUE);

        /** Returns whether the shard has a watch registration. */
        public boolean isWatched() {
            return nextExpiryMillis != Long.MAX_VALUE;
        }
    }

    private record Pending(History history, KeyChange change) {}

    private final SystemEntries entries;
    private final Waiters waiters;
    private final Map<UUID, Feed> feeds = new TreeMap<>();
    private final Map<ByteKey, Feed> ofKeys = new HashMap<>();
    private final PrefixIndex<Feed> ofPrefixes = new PrefixIndex<>();
    private final List<Pending> pending = new ArrayList<>();
    private int ordinal;
    private final HistoryLimits limits;
    private long bytes;
    private long nextExpiryMillis = Long.MAX_VALUE;
    private long oldestMillis = Long.MAX_VALUE;
    private volatile Usage usage = Usage.UNWATCHED;

    /**
     * @param before of the shard's state before, whose slots begin no later; what it has of these slots is taken over
     *     instead of being read again, and it is of no use afterwards
     */
    Feeds(SystemEntries entries, Waiters waiters, @Nullable Feeds before) {
        this.entries = entries;
        this.waiters = waiters;
        this.limits = new HistoryLimits(entries);
        int firstNew = entries.firstSlot;
        if (before != null) {
            before.histories().stream()
                    .filter(history -> history.first >= entries.firstSlot && history.last <= entries.lastSlot)
                    .forEach(history -> add(history.in(entries)));
            firstNew = Math.max(firstNew, before.entries.lastSlot + 1);
        }
        entries.keysFrom(firstNew, ReservedKeys.FEED).forEach(key -> add(History.load(entries, key)));
        for (byte[] key : entries.keysFrom(firstNew, ReservedKeys.CHANGE)) {
            Feed feed = Objects.requireNonNull(feeds.get(History.watchOf(key)));
            Objects.requireNonNull(feed.at(KeySlot.of(key))).index(key);
        }
        recount();
    }

    /** What a watch is known by. */
    public static UUID idOf(KeySelector keys) {
        try {
            ByteBuffer hash =
                    ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(ByteWriter.encode(keys)));
            return new UUID(hash.getLong(), hash.getLong());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is missing, although every Java platform must provide it", e);
        }
    }

    private Feed feedOf(KeySelector keys) {
        return feeds.computeIfAbsent(idOf(keys), id -> {
            Feed feed = new Feed();
            if (keys.exact()) {
                ofKeys.put(new ByteKey(keys.bytes()), feed);
            } else {
                ofPrefixes.put(keys.bytes(), feed);
            }
            return feed;
        });
    }

    private void add(History history) {
        feedOf(history.keys).histories.put(history.first, history);
        nextExpiryMillis = Math.min(nextExpiryMillis, history.untilMillis);
    }

    private List<History> histories() {
        return feeds.values().stream()
                .flatMap(feed -> feed.histories.values().stream())
                .toList();
    }

    private void recount() {
        bytes = feeds.values().stream().mapToLong(Feed::bytes).sum();
        oldestMillis = histories().stream().mapToLong(History::oldestMillis).reduce(Long.MAX_VALUE, Math::min);
        publishUsage();
    }

    private void publishUsage() {
        if (usage.bytes != bytes || usage.oldestMillis != oldestMillis || usage.nextExpiryMillis != nextExpiryMillis) {
            usage = new Usage(bytes, oldestMillis, nextExpiryMillis);
        }
    }

    /** Returns the size and the age of the history. Thread-safe. */
    public Usage usage() {
        return usage;
    }

    /** Returns the size limits of the history. Thread-safe. */
    public HistoryLimits limits() {
        return limits;
    }

    /** Stores a node's size limit and drops old changes. {@link #endCommand} then enforces the size limit. */
    public void limit(LimitHistory command) {
        if (feeds.isEmpty()) {
            limits.clear();
            return;
        }
        limits.set(command);
        histories().forEach(history -> history.dropUpTo(entries.now() - command.maxAgeMillis()));
        recount();
    }

    /** Keeps the changes in all slots of the shard that the keys can be in. */
    public void watch(WatchCommand command) {
        KeySelector keys = command.keys();
        int first = keys.exact() ? command.slot() : entries.firstSlot;
        int last = keys.exact() ? command.slot() : entries.lastSlot;
        long until = entries.now() + Feed.RETENTION_MILLIS;
        Feed feed = feedOf(keys);
        for (int slot = first; slot <= last; ) {
            History history = feed.at(slot);
            if (history == null) {
                Integer next = feed.histories.higherKey(slot);
                history = new History(
                        entries,
                        keys,
                        new CursorRange(slot, next == null ? last : next - 1, ChangePosition.after(entries.version())),
                        until);
                add(history);
            }
            history.untilMillis = until;
            history.save();
            slot = history.last + 1;
        }
        feed.joinHistories();
    }

    /** After slots were taken in, which have brought histories of their own. */
    public void joinHistories() {
        feeds.values().forEach(Feed::joinHistories);
        limits.removeMerged();
    }

    /** Returns whether the shard has no watch registration. */
    boolean isEmpty() {
        return feeds.isEmpty();
    }

    /** Notes a change of the present command, if its key is watched. */
    public void changed(int slot, KeyChange.Kind kind, byte[] key, byte[] value) {
        if (feeds.isEmpty() || ReservedKeys.isSystem(key)) {
            return;
        }
        KeyChange change = new KeyChange(ChangePosition.of(entries.version(), slot, ordinal++), kind, key, value);
        note(ofKeys.isEmpty() ? null : ofKeys.get(new ByteKey(key)), slot, change);
        ofPrefixes.forEachOf(key, feed -> note(feed, slot, change));
    }

    /** Returns the histories of the watches that select a key in a range of one slot, in a deterministic order. */
    List<History> historiesOf(int slot, KeyInterval keys) {
        return feeds.values().stream()
                .flatMap(feed -> Stream.ofNullable(feed.at(slot)))
                .filter(history -> KeyRanges.selected(history.keys).overlaps(keys))
                .toList();
    }

    /** Notes a change of the present command for one watch only. */
    void changed(History history, int slot, KeyChange.Kind kind, byte[] key, byte[] value) {
        pending.add(new Pending(
                history, new KeyChange(ChangePosition.of(entries.version(), slot, ordinal++), kind, key, value)));
    }

    /** Resets one watch, because the present command changes too many of the watched keys to record each change. */
    void restart(History history) {
        bytes -= history.bytes;
        history.restartAt(ChangePosition.after(entries.version()));
        waiters.wake(history.watch);
    }

    private void note(@Nullable Feed feed, int slot, KeyChange change) {
        History history = feed == null ? null : feed.at(slot);
        if (history != null) {
            pending.add(new Pending(history, change));
        }
    }

    /** After each command: stores what was noted, and drops what is too much or too old. */
    public void endCommand() {
        if (feeds.isEmpty()) {
            return;
        }
        for (Pending one : pending) {
            bytes -= one.history.bytes;
            one.history.append(one.change);
            bytes += one.history.bytes;
            oldestMillis = Math.min(oldestMillis, entries.now());
            waiters.wake(one.history.watch);
        }
        pending.clear();
        ordinal = 0;
        if (entries.now() >= nextExpiryMillis) {
            expire();
        }
        long budget = limits.effectiveBytes();
        if (bytes > budget) {
            trimTo(budget - budget / 32);
        }
        publishUsage();
    }

    /** Takes from the largest, so that a busy watch does not cost a quiet one its history. */
    private void trimTo(long most) {
        List<Feed> bySize = feeds.values().stream()
                .sorted(Comparator.comparingLong(Feed::bytes))
                .toList();
        bytes = 0;
        for (int i = 0; i < bySize.size(); i++) {
            Feed feed = bySize.get(i);
            feed.trimTo((most - bytes) / (bySize.size() - i));
            bytes += feed.bytes();
        }
    }

    private void expire() {
        nextExpiryMillis = Long.MAX_VALUE;
        for (History history : histories()) {
            if (history.untilMillis > entries.now()) {
                nextExpiryMillis = Math.min(nextExpiryMillis, history.untilMillis);
            } else {
                history.delete();
                feedOf(history.keys).histories.remove(history.first);
            }
        }
        List.of(feeds.values(), ofKeys.values(), ofPrefixes.values())
                .forEach(all -> all.removeIf(feed -> feed.histories.isEmpty()));
        if (feeds.isEmpty()) {
            limits.clear();
        }
        recount();
    }

    /** Resets all watches: their keys change in a way that no history tells. */
    public void restart() {
        histories().forEach(history -> history.restartAt(ChangePosition.after(entries.version())));
        recount();
        waiters.wakeAll();
    }

    /** Before the shard is divided at this slot: each side gets histories of its own. */
    public void divideBefore(int slot) {
        histories().stream()
                .filter(history -> history.first < slot && slot <= history.last)
                .forEach(history -> add(history.divideBefore(slot)));
        if (histories().stream().anyMatch(history -> history.first >= slot)) {
            limits.copyTo(slot);
        }
    }

    public SlotAnswer.Changes read(SlotQuery.Changes query, long version, long nowMillis) {
        byte[] keys = query.keys().bytes();
        Feed feed = query.keys().exact() ? ofKeys.get(new ByteKey(keys)) : ofPrefixes.get(keys);
        return feed == null ? Feed.UNWATCHED : feed.read(query, entries.lastSlot, version, nowMillis);
    }

    /** Applies a command that registers a watch or limits the histories. */
    public CommandResult execute(HistoryCommand command) {
        if (command instanceof LimitHistory limit) {
            limit(limit);
        } else {
            watch((WatchCommand) command);
        }
        return new CommandResult.Done();
    }
}
