package io.elastickv.embedded.internal.watch.state;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.BlockWatchCommand;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.HistoryCommand;
import io.elastickv.embedded.internal.command.LimitHistory;
import io.elastickv.embedded.internal.command.WatchCommand;
import io.elastickv.embedded.internal.command.field.ChangePosition;
import io.elastickv.embedded.internal.command.field.CursorRange;
import io.elastickv.embedded.internal.command.field.KeyChange;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.command.query.SlotAnswer;
import io.elastickv.embedded.internal.command.query.SlotQuery;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.servicestate.SystemEntries;
import io.elastickv.embedded.internal.servicestate.Waiters;
import io.elastickv.embedded.internal.shared.Hashes;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.shared.Message;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.ObjLongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Records the changes of the keys that are watched on a shard, and limits the size and the age of the recorded changes
 * (ADR 0030). Each watch has a {@link Feed}, which consists of one {@link History} for each range of slots.
 *
 * <p>Only the apply thread may use this class, unless a method says otherwise.
 */
public final class Feeds implements HistoryCommand.Handler {
    /**
     * The size and the age of the changes that the shard has recorded for watches, as of the last command.
     *
     * <p>{@code oldestMillis} and {@code nextExpiryMillis} are lower bounds, so the true times may be later. Each is
     * {@link Long#MAX_VALUE} if there is nothing that can expire.
     *
     * @param bytes the amount that counts toward the size limit
     * @param storedBytes the memory that the recorded changes occupy in the store. Dropping all changes would free this
     *     much memory there. This amount is included in {@code bytes}.
     * @param oldestMillis the log time of the oldest change
     * @param nextExpiryMillis the log time at which the first watch registration expires
     */
    public record Usage(long bytes, long storedBytes, long oldestMillis, long nextExpiryMillis) {
        static final Usage UNWATCHED = new Usage(0, 0, Long.MAX_VALUE, Long.MAX_VALUE);

        /** Returns whether the shard has a watch registration. */
        public boolean isWatched() {
            return nextExpiryMillis != Long.MAX_VALUE;
        }
    }

    /**
     * The maximum number of watch histories that may have buffered changes, which are on the heap and not yet in the
     * store. The limit bounds the memory of the buffers and the work of {@link #flush}. The limit does not affect the
     * results of commands and queries.
     */
    private static final int MAX_BUFFERING_HISTORIES = 128;

    private static final byte[] NO_VALUE = {};

    private static final KeySelector EXPIRATION_SWITCH = new KeySelector(Message.expirationSwitch(), false);

    private final SystemEntries entries;
    private final Waiters waiters;
    private final Map<UUID, Feed> feeds = new TreeMap<>();
    private final FeedIndex withoutPrevious = new FeedIndex();
    private final FeedIndex withPrevious = new FeedIndex();
    private final NavigableSet<Feed> byExpiry = new TreeSet<>(
            Comparator.comparingLong((Feed feed) -> feed.nextExpiryMillis).thenComparing(feed -> feed.id));

    /**
     * Contains every history that has buffered changes, which are not yet in the store. The histories are in the order
     * in which they began to buffer.
     */
    private final Set<History> buffering = new LinkedHashSet<>();

    private final PendingChanges pending = new PendingChanges();
    private int ordinal;
    private final HistoryLimits limits;
    private long bytes;
    private long storedBytes;
    private long nextExpiryMillis = Long.MAX_VALUE;
    private long oldestMillis = Long.MAX_VALUE;
    private volatile Usage usage = Usage.UNWATCHED;

    /**
     * Reads the watches from the store.
     *
     * @param before the shard's previous {@code Feeds} object, or null. For slots that the shard already owned, the new
     *     object takes the watch histories from {@code before} instead of reading them from the store. The shard's new
     *     first slot must not be lower than its previous first slot.
     */
    public Feeds(SystemEntries entries, Waiters waiters, @Nullable Feeds before) {
        this.entries = entries;
        this.waiters = waiters;
        this.limits = new HistoryLimits(entries);
        int firstNew = entries.firstSlot;
        if (before != null) {
            before.histories().stream()
                    .filter(history -> history.firstSlot >= entries.firstSlot && history.lastSlot <= entries.lastSlot)
                    .forEach(history -> {
                        history.moveTo(entries);
                        add(history);
                    });
            firstNew = Math.max(firstNew, before.entries.lastSlot + 1);
        }
        entries.keysFrom(firstNew, ReservedKeys.FEED).forEach(key -> add(History.load(entries, key)));
        for (byte[] key : entries.keysFrom(firstNew, ReservedKeys.CHANGE)) {
            Feed feed = Objects.requireNonNull(feeds.get(ChangeBlock.watchOf(key)));
            Objects.requireNonNull(feed.at(KeySlot.of(key))).index(key);
        }
        recount();
    }

    /** Returns the ID of the watch on the given keys. Thread-safe. */
    public static UUID idOf(KeySelector keys) {
        ByteBuffer hash = ByteBuffer.wrap(Hashes.sha256().digest(ByteWriter.encode(keys)));
        return new UUID(hash.getLong(), hash.getLong());
    }

    private Feed feedOf(KeySelector keys) {
        return feeds.computeIfAbsent(idOf(keys), id -> {
            Feed feed = new Feed(id, keys);
            indexOf(keys).put(feed);
            return feed;
        });
    }

    private FeedIndex indexOf(KeySelector keys) {
        return keys.previousValues() ? withPrevious : withoutPrevious;
    }

    private void add(History history) {
        if (history.hasBufferedChanges()) {
            buffering.add(history);
        }
        Feed feed = feedOf(history.keys);
        feed.histories.put(history.firstSlot, history);
        updateExpiry(feed);
    }

    /** Moves a feed to its place in {@link #byExpiry}, or forgets the feed if it has no history left. */
    private void updateExpiry(Feed feed) {
        byExpiry.remove(feed);
        feed.nextExpiryMillis = Long.MAX_VALUE;
        for (History history : feed.histories.values()) {
            feed.nextExpiryMillis = Math.min(feed.nextExpiryMillis, history.expiresAtMillis);
        }
        if (feed.histories.isEmpty()) {
            feeds.remove(feed.id);
            indexOf(feed.keys).remove(feed);
        } else {
            byExpiry.add(feed);
        }
        nextExpiryMillis = byExpiry.isEmpty() ? Long.MAX_VALUE : byExpiry.first().nextExpiryMillis;
    }

    private List<History> histories() {
        return feeds.values().stream()
                .flatMap(feed -> feed.histories.values().stream())
                .toList();
    }

    private void recount() {
        bytes = feeds.values().stream().mapToLong(Feed::bytes).sum();
        storedBytes = histories().stream().mapToLong(History::storedBytes).sum();
        oldestMillis = histories().stream().mapToLong(History::oldestMillis).reduce(Long.MAX_VALUE, Math::min);
        publishUsage();
    }

    private void publishUsage() {
        if (usage.bytes != bytes
                || usage.storedBytes != storedBytes
                || usage.oldestMillis != oldestMillis
                || usage.nextExpiryMillis != nextExpiryMillis) {
            usage = new Usage(bytes, storedBytes, oldestMillis, nextExpiryMillis);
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

    /**
     * Applies a {@link LimitHistory} command. Stores the size limit that the command sets for one node, and drops the
     * changes that have reached the command's maximum age. The size limit is enforced later, by {@link #endCommand}.
     */
    public void limit(LimitHistory command) {
        if (feeds.isEmpty()) {
            limits.clear();
            return;
        }
        limits.set(command);
        histories().forEach(history -> history.dropUpTo(entries.now() - command.maxAgeMillis()));
        recount();
    }

    /** Creates or renews the registration of a watch for all slots of the shard that can contain the watched keys. */
    private void register(int keySlot, KeySelector keys, boolean usesBlocks) {
        int first = keys.exact() ? keySlot : entries.firstSlot;
        int last = keys.exact() ? keySlot : entries.lastSlot;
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
            history.expiresAtMillis = until;
            history.usesBlocks |= usesBlocks;
            history.save();
            slot = history.lastSlot + 1;
        }
        feed.joinHistories();
        updateExpiry(feed);
    }

    /** Joins the histories that arrived with merged slots to the existing histories, where that is possible. */
    public void joinHistories() {
        feeds.values().forEach(Feed::joinHistories);
        limits.removeMerged();
        recount();
    }

    /** Returns whether the shard has no watch registration. */
    public boolean isEmpty() {
        return feeds.isEmpty();
    }

    /**
     * Calls {@code action} for each unexpired watch history whose first slot is in the given range. The action receives
     * the watched keys and the history's size in bytes.
     */
    public void forEachHistory(int firstSlot, int lastSlot, long nowMillis, ObjLongConsumer<KeySelector> action) {
        for (History history : histories()) {
            if (history.firstSlot >= firstSlot
                    && history.firstSlot <= lastSlot
                    && history.expiresAtMillis > nowMillis) {
                action.accept(history.keys, history.bytes());
            }
        }
    }

    /** Returns whether a watch with an unexpired registration selects the key. */
    public boolean isWatched(int slot, byte[] key) {
        List<History> found = new ArrayList<>(0);
        withoutPrevious.forEachHistoryOf(slot, key, found::add);
        withPrevious.forEachHistoryOf(slot, key, found::add);
        return found.stream().anyMatch(history -> history.expiresAtMillis > entries.now());
    }

    /**
     * Returns whether the shard has a watch that selects the key, even if the watch's registration has expired.
     * Thread-safe.
     */
    public boolean mayBeWatched(byte[] key) {
        return withoutPrevious.selects(key) || withPrevious.selects(key);
    }

    /** Returns whether a watch that reports previous values selects the key. */
    public boolean needsPreviousValue(int slot, byte[] key) {
        return !withPrevious.isEmpty() && !historiesWithPrevious(slot, key).isEmpty();
    }

    private List<History> historiesWithPrevious(int slot, byte[] key) {
        List<History> found = new ArrayList<>(0);
        withPrevious.forEachHistoryOf(slot, key, found::add);
        found.removeIf(history -> !pending.isComplete(history));
        return found;
    }

    /**
     * Notes a change of the current command for all watches that select the key.
     *
     * @param previous the value before the change, or null if there was none or {@link #needsPreviousValue} is false
     */
    public void changed(int slot, KeyChange.Kind kind, byte[] key, byte[] value, byte @Nullable [] previous) {
        if (feeds.isEmpty() || !ReservedKeys.isWatchable(key)) {
            return;
        }
        if (kind == KeyChange.Kind.EXPIRE) {
            publishExpiration(slot, key);
        }
        ChangePosition position = nextPosition(slot);
        KeyChange change = new KeyChange(position, kind, key, value);
        withoutPrevious.forEachHistoryOf(slot, key, history -> pending.add(history, change));
        if (!withPrevious.isEmpty()) {
            pending.addWithPrevious(
                    historiesWithPrevious(slot, key), new KeyChange(position, kind, key, value, previous));
        }
    }

    /** Publishes the message for an expired key of a Redis database, if a node has asked for these messages. */
    private void publishExpiration(int slot, byte[] key) {
        Feed request = withoutPrevious.get(EXPIRATION_SWITCH);
        byte space = HiddenKeys.spaceOf(key);
        if (request != null
                && request.at(slot) != null
                && (space == HiddenKeys.VISIBLE || HiddenKeys.isDatabase(space))) {
            changed(slot, KeyChange.Kind.PUT, Message.keyBytesOf(slot), Message.encodeExpiration(key), null);
        }
    }

    private ChangePosition nextPosition(int slot) {
        return ChangePosition.of(entries.version(), slot, ordinal++);
    }

    /** Returns the histories of the watches that select a key in a range of one slot, in a deterministic order. */
    public List<History> historiesOf(int slot, KeyInterval keys) {
        List<Feed> found = new ArrayList<>();
        withoutPrevious.forEachOverlapping(slot, keys, found::add);
        withPrevious.forEachOverlapping(slot, keys, found::add);
        // The order affects the replicated state, so all releases must use the order of the IDs.
        return found.stream()
                .sorted(Comparator.comparing(feed -> feed.id))
                .flatMap(feed -> Stream.ofNullable(feed.at(slot)))
                .toList();
    }

    /** Notes for one watch only that the current command removes a key. */
    public void removed(History history, int slot, KeyChange.Kind kind, byte[] key, byte @Nullable [] previous) {
        pending.add(history, new KeyChange(nextPosition(slot), kind, key, NO_VALUE, previous));
    }

    /** Resets one watch, because the current command changes too many of the watched keys to record each change. */
    public void restart(History history) {
        update(history, () -> history.restartAt(ChangePosition.after(entries.version())));
        waiters.wake(history.watch);
    }

    /**
     * Adds the noted changes to their histories, and then drops expired registrations and the changes that exceed the
     * size limit. Must be called after each command.
     */
    public void endCommand() {
        if (feeds.isEmpty()) {
            return;
        }
        pending.drain(this::append, this::restart);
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

    private void append(History history, KeyChange change) {
        boolean wasBuffering = history.hasBufferedChanges();
        update(history, () -> history.append(change));
        if (!wasBuffering
                && history.hasBufferedChanges()
                && buffering.add(history)
                && buffering.size() > MAX_BUFFERING_HISTORIES) {
            History eldest = buffering.iterator().next();
            update(eldest, eldest::flush);
            buffering.remove(eldest);
        }
        oldestMillis = Math.min(oldestMillis, entries.now());
        waiters.wake(history.watch);
    }

    /** Runs an action that modifies a history, and adjusts the total sizes. */
    private void update(History history, Runnable action) {
        bytes -= history.bytes();
        storedBytes -= history.storedBytes();
        action.run();
        bytes += history.bytes();
        storedBytes += history.storedBytes();
    }

    /** Stores the changes that are only on the heap. Must be called outside a batch of the store. */
    public void flush() {
        buffering.forEach(history -> update(history, history::flush));
        buffering.clear();
        publishUsage();
    }

    /** Drops changes from the largest feeds, so that a busy watch cannot displace the history of a quiet watch. */
    private void trimTo(long maxBytes) {
        List<Feed> bySize = feeds.values().stream()
                .sorted(Comparator.comparingLong(Feed::bytes))
                .toList();
        bytes = 0;
        for (int i = 0; i < bySize.size(); i++) {
            Feed feed = bySize.get(i);
            feed.trimTo((maxBytes - bytes) / (bySize.size() - i));
            bytes += feed.bytes();
        }
        storedBytes = histories().stream().mapToLong(History::storedBytes).sum();
    }

    private void expire() {
        while (entries.now() >= nextExpiryMillis) {
            Feed feed = byExpiry.first();
            for (History history : List.copyOf(feed.histories.values())) {
                if (history.expiresAtMillis <= entries.now()) {
                    update(history, history::delete);
                    feed.histories.remove(history.firstSlot);
                }
            }
            updateExpiry(feed);
        }
        if (feeds.isEmpty()) {
            limits.clear();
            recount();
        }
    }

    /** Resets all watches, because their keys have changed in a way that cannot be recorded as individual changes. */
    public void restart() {
        histories().forEach(history -> history.restartAt(ChangePosition.after(entries.version())));
        recount();
        waiters.wakeAll();
    }

    /** Resets the watches on the keys of one space, because the current command removes many of those keys. */
    public void restart(byte space) {
        for (FeedIndex index : List.of(withoutPrevious, withPrevious)) {
            index.inSpace(space).forEach(feed -> feed.histories.values().forEach(this::restart));
        }
    }

    /**
     * Prepares the shard's watch histories for dividing the shard at {@code slot}. Each history covers a range of
     * slots. A history with slots on both sides is split in two: one for the slots below {@code slot}, and one for the
     * rest.
     */
    public void divideBefore(int slot) {
        flush();
        histories().stream()
                .filter(history -> history.firstSlot < slot && slot <= history.lastSlot)
                .forEach(history -> add(history.divideBefore(slot)));
        if (histories().stream().anyMatch(history -> history.firstSlot >= slot)) {
            limits.copyTo(slot);
        }
    }

    /**
     * Answers a query for changes.
     *
     * @param version the version of the last applied command
     */
    public SlotAnswer.Changes read(SlotQuery.Changes query, long version, long nowMillis) {
        Feed feed = indexOf(query.keys()).get(query.keys());
        return feed == null ? Feed.UNWATCHED : feed.read(query, entries.lastSlot, version, nowMillis);
    }

    @Override
    public CommandResult apply(LimitHistory limit) {
        limit(limit);
        return new CommandResult.Done();
    }

    @Override
    public CommandResult apply(BlockWatchCommand watch) {
        register(watch.slot(), watch.keys(), true);
        return new CommandResult.Done();
    }

    @Override
    public CommandResult apply(WatchCommand watch) {
        register(watch.slot(), watch.keys(), false);
        return new CommandResult.Done();
    }
}
