package io.elastickv.embedded.internal.shard;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.ChunkParts;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.ResultCodec;
import io.elastickv.embedded.internal.command.field.CopyId;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.ExpiryRule;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.ScanPosition;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryCodec;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Simulates shards that split at random. Each shard has a random log, a model, and two replicas with different storage,
 * which must have the same observable state.
 */
final class SplitWorld implements AutoCloseable {

    private static final int FILLERS = 400;

    record Entry(long index, byte[] envelope, byte[] result) {}

    /**
     * The complete observable state of a state machine, including entries that have expired but have not been removed.
     */
    record Picture(
            long index,
            long logTimeMillis,
            long size,
            Map<String, String> entries,
            List<Integer> slotSizes,
            List<String> expiring) {}

    private record Sent(long session, long sequence, long ackedBelow, Command command, byte[] result) {}

    /**
     * One replica of every shard. A new shard's replica is created when the parent's replica applies the split in its
     * log.
     */
    static final class Replicas implements SplitHost, AutoCloseable {

        final Map<Integer, ShardStateMachine> machines = new TreeMap<>();

        Replicas(ShardStateMachine machine, int shard) {
            machine.onSplit(this);
            machines.put(shard, machine);
        }

        @Override
        public void split(ShardStateMachine parent, OwnershipCommand.SplitShard split, ShardStateMachine child) {
            machines.put(split.newShard(), child);
            parent.childIsSafe(split.newShard());
        }

        ShardStateMachine of(Shard shard) {
            return machines.get(shard.id);
        }

        @Override
        public void close() {
            machines.values().forEach(ShardStateMachine::close);
        }
    }

    /** Slots that are being transferred to another shard. */
    private record Given(
            OwnershipCommand.GiveSlots command, Shard to, Map<String, StoredValue> entries, boolean absorbed) {}

    /**
     * A merge in progress that copies slots from {@code right} to {@code left} while {@code right} still serves the
     * slots.
     */
    private record Copying(Shard left, long leftEpoch, Shard right, long rightEpoch, ChunkCopy copy) {
        boolean canContinue() {
            return left.epoch == leftEpoch && right.epoch == rightEpoch && copy.isValid();
        }
    }

    /** The expected state of a shard. */
    static final class Shard {

        final int id;
        final ShardModel model;
        final RandomCommands commands;
        final List<Entry> log = new ArrayList<>();
        /** The client sessions that the shard knows. */
        final Set<Long> sessions = new TreeSet<>();

        final Map<Long, Long> floors = new HashMap<>();
        private final List<Sent> sent = new ArrayList<>();
        long epoch;
        SlotRanges owned;
        long index;
        long versionOffset;
        /** The slots that the shard has handed over but not yet deleted, and their recipient. */
        Given given;
        /** Whether the shard is the recipient of a pending slot transfer. */
        boolean isTaking;

        Shard(int id, long epoch, SlotRanges owned, long index, ShardModel model, Random random) {
            this.id = id;
            this.epoch = epoch;
            this.owned = owned;
            this.index = index;
            this.model = model;
            this.commands = new RandomCommands(random, model, 700);
        }

        long version() {
            return index + versionOffset;
        }
    }

    final long seed;
    final Random random;
    final Replicas first;
    final Replicas second;
    final Map<Integer, Shard> shards = new TreeMap<>();
    /** The sequence number of each client session. A client uses one sequence for all shards. */
    private final Map<Long, Long> sequences = new HashMap<>();

    private Copying copying;
    private long attempts;

    int merged;
    /** The number of merges whose copy started before the slots were given away. */
    int copiedWhileServing;

    private long clock = 1_000;

    SplitWorld(long seed, ModelStorage storage, ModelStorage other) {
        this.seed = seed;
        this.random = new Random(seed);
        first = new Replicas(storage.newMachine(0, 1, options()), 0);
        second = new Replicas(other.newMachine(0, 1, options()), 0);
        shards.put(0, new Shard(0, 1, SlotRanges.of(0, 16383), 0, new ShardModel(), random));
    }

    StorageOptions options() {
        return new StorageOptions(1 << (7 + random.nextInt(8)), 64, 2, random.nextBoolean() ? 64 : 4096);
    }

    Shard anyShard() {
        List<Shard> all = new ArrayList<>(shards.values());
        return all.get(random.nextInt(all.size()));
    }

    /** Applies the next entry to a random shard. */
    void applyNext() {
        if (copying != null && copying.right().given == null && random.nextInt(3) == 0) {
            copyNextPart();
        }
        Shard shard = anyShard();
        clock += random.nextInt(4) == 0 ? random.nextInt(10) : 0;
        int what = random.nextInt(100);
        if (what < 2 || shard.sessions.isEmpty()) {
            CommandResult result = apply(shard, 0, 0, 0, new Command.OpenSession("owner"));
            long id = ((CommandResult.SessionOpened) result).sessionId();
            shard.sessions.add(id);
            sequences.put(id, 0L);
            shard.floors.put(id, 0L);
            shard.model.apply(shard.version(), clock, new Command.EvictExpired(List.of()));
        } else if (what < 20 && !shard.sent.isEmpty()) {
            retry(shard);
        } else {
            fresh(shard, what);
        }
    }

    private void retry(Shard shard) {
        int back = 1 + random.nextInt(Math.min(shard.sent.size(), random.nextInt(4) == 0 ? 200 : 10));
        Sent sent = shard.sent.get(shard.sent.size() - back);
        CommandResult result = apply(shard, sent.session, sent.sequence, sent.ackedBelow, sent.command);
        shard.model.apply(shard.version(), clock, new Command.EvictExpired(List.of()));
        if (sent.sequence < shard.floors.get(sent.session)) {
            assertThat(result).as("seed %d", seed).isInstanceOf(CommandResult.OutcomeForgotten.class);
        } else {
            assertThat(ResultCodec.encode(result))
                    .as("seed %d: shard %d, retry of %s: %s", seed, shard.id, sent.command, result)
                    .isEqualTo(sent.result);
        }
    }

    private void fresh(Shard shard, int what) {
        Command command = what < 60 ? filler() : shard.commands.next();
        if (command instanceof Command.Clear && random.nextInt(4) > 0) {
            return;
        }
        long session = 0;
        long sequence = 0;
        long ackedBelow = 0;
        if (!(command instanceof Command.EvictExpired || command instanceof Command.AdvanceTime || what % 3 == 0)) {
            List<Long> open = new ArrayList<>(shard.sessions);
            session = open.get(random.nextInt(open.size()));
            sequence = sequences.get(session) + 1;
            ackedBelow = Math.max(0, sequence - random.nextInt(20));
            sequences.put(session, sequence);
            shard.floors.merge(session, ackedBelow, Math::max);
        }
        CommandResult result = apply(shard, session, sequence, ackedBelow, command);
        byte[] encoded = ResultCodec.encode(result);
        CommandResult refusal = refusal(shard, command);
        if (refusal != null) {
            shard.model.apply(shard.version(), clock, new Command.EvictExpired(List.of()));
            assertThat(result).as("seed %d: %s", seed, command).isEqualTo(refusal);
        } else {
            CommandResult expected = shard.model.apply(shard.version(), clock, command);
            if (!(command instanceof Command.EvictExpired)) {
                assertThat(encoded)
                        .as("seed %d, shard %d: %s: %s, expected %s", seed, shard.id, command, result, expected)
                        .isEqualTo(ResultCodec.encode(expected));
            }
        }
        if (session != 0 && !(result instanceof CommandResult.WrongShard)) {
            shard.sent.add(new Sent(session, sequence, ackedBelow, command, encoded));
        }
    }

    /**
     * Returns the rejection that the shard must give because of the command's keys, regardless of the stored data.
     * Returns null if the shard accepts the keys.
     */
    private static CommandResult refusal(Shard shard, Command command) {
        List<byte[]> keys = new ArrayList<>();
        if (command instanceof Command.Put put) {
            keys.add(put.key());
        } else if (command instanceof Command.Delete delete) {
            keys.add(delete.key());
        } else if (command instanceof Command.Increment increment) {
            keys.add(increment.key());
        } else if (command instanceof Command.IncrementOrCreate increment) {
            keys.add(increment.key());
        } else if (command instanceof Command.Expire expire) {
            keys.add(expire.key());
        } else if (command instanceof Command.PutAll putAll) {
            keys.addAll(putAll.keys());
        } else if (command instanceof Command.DeleteAll deleteAll) {
            keys.addAll(deleteAll.keys());
        } else if (command instanceof Command.AtomicBatch batch) {
            batch.requirements().forEach(requirement -> keys.add(requirement.key()));
            batch.steps().forEach(step -> keys.add(step.key()));
        }
        boolean ofKeys = command instanceof Command.PutAll
                || command instanceof Command.DeleteAll
                || command instanceof Command.AtomicBatch;
        if (ofKeys && shard.owned.isEmpty()) {
            return new CommandResult.WrongShard(shard.epoch);
        }
        for (byte[] key : keys) {
            if (!shard.owned.contains(KeySlot.of(key))) {
                return new CommandResult.WrongShard(shard.epoch);
            }
            if (KeySlot.of(key) != KeySlot.of(keys.get(0))) {
                return new CommandResult.CrossSlot();
            }
        }
        return null;
    }

    private CommandResult apply(Shard shard, long session, long sequence, long ackedBelow, Command command) {
        shard.index += 1 + random.nextInt(2);
        byte[] envelope = CommandCodec.encode(new Envelope(session, sequence, ackedBelow, clock, command));
        CommandResult result = ShardFixture.prepareAndApply(first.of(shard), shard.index, envelope.clone());
        byte[] encoded = ResultCodec.encode(result);
        assertThat(ResultCodec.encode(second.of(shard).apply(shard.index, envelope.clone())))
                .as("seed %d: both replicas of shard %d: %s", seed, shard.id, command)
                .isEqualTo(encoded);
        shard.log.add(new Entry(shard.index, envelope, encoded));
        return result;
    }

    private Command filler() {
        byte[] key = fillerKey(random.nextInt(FILLERS));
        return switch (random.nextInt(8)) {
            case 0 -> new Command.Delete(key, Precondition.ALWAYS, random.nextBoolean());
            case 1 -> new Command.Expire(key, new ExpiryChange.After(1 + random.nextInt(300)), ExpiryRule.ALWAYS);
            default -> {
                byte[] value = new byte[random.nextInt(random.nextInt(10) == 0 ? 2_000 : 50)];
                random.nextBytes(value);
                yield new Command.Put(
                        key,
                        value,
                        Precondition.ALWAYS,
                        random.nextInt(4) == 0 ? new ExpiryChange.After(1 + random.nextInt(500)) : ExpiryChange.NEVER,
                        random.nextInt(4) == 0);
            }
        };
    }

    private static byte[] fillerKey(int n) {
        return ("filler-" + n).getBytes(ISO_8859_1);
    }

    static List<byte[]> allKeys() {
        List<byte[]> keys = RandomCommands.allKeys();
        for (int n = 0; n < FILLERS; n++) {
            keys.add(fillerKey(n));
        }
        return keys;
    }

    /** Splits a random shard at a random slot, which is often at or directly after the slot of a key. */
    void splitSome() {
        Shard shard = anyShard();
        if (shard.isTaking || shard.owned.isEmpty()) {
            return;
        }
        List<byte[]> keys = allKeys();
        int slot = random.nextInt(3) == 0
                ? 1 + random.nextInt(16383)
                : Math.min(16383, Math.max(1, KeySlot.of(keys.get(random.nextInt(keys.size()))) + random.nextInt(2)));
        boolean stale = random.nextInt(10) == 0;
        int child = shards.size();
        var split = new OwnershipCommand.SplitShard(
                stale ? shard.epoch - 1 : shard.epoch, shard.epoch + 1, slot, child, shard.epoch + 1, new byte[] {1});
        boolean possible = !stale && shard.given == null && slot > shard.owned.first() && slot <= shard.owned.last();
        CommandResult result = apply(shard, 0, 0, 0, split);
        shard.model.apply(shard.version(), clock, new Command.EvictExpired(List.of()));
        if (!possible) {
            assertThat(result).as("seed %d", seed).isEqualTo(new CommandResult.WrongShard(shard.epoch));
            return;
        }
        assertThat(result).as("seed %d", seed).isEqualTo(new CommandResult.ShardSplit(shard.index));
        ShardModel right = new ShardModel();
        right.timeMillis = shard.model.timeMillis;
        shard.model.entries.forEach((key, value) -> {
            if (KeySlot.of(key.getBytes(ISO_8859_1)) >= slot) {
                right.entries.put(key, value);
            }
        });
        shard.model.entries.keySet().removeAll(right.entries.keySet());
        Shard made = new Shard(child, shard.epoch + 1, shard.owned.from(slot), shard.index, right, random);
        made.sessions.addAll(shard.sessions);
        made.versionOffset = shard.versionOffset;
        made.floors.putAll(shard.floors);
        made.sent.addAll(shard.sent);
        shard.owned = shard.owned.below(slot);
        shard.epoch++;
        shards.put(child, made);
    }

    /** Performs the next step of a merge, or starts a merge. Any step may be performed twice. */
    void mergeSome() {
        for (Shard right : shards.values()) {
            Given given = right.given;
            if (given != null && !given.absorbed()) {
                absorb(right, given);
                return;
            }
            if (given != null) {
                apply(
                        right,
                        0,
                        0,
                        0,
                        new OwnershipCommand.DropSlots(given.command().epoch()));
                tick(right);
                right.given = null;
                return;
            }
        }
        if (copying != null && copying.canContinue()) {
            give(copying.left(), copying.right(), copying.copy().id().last());
            return;
        }
        copying = null;
        for (Shard right : shards.values()) {
            for (Shard left : shards.values()) {
                if (!right.owned.isEmpty()
                        && !left.owned.isEmpty()
                        && left.given == null
                        && left.owned.last() + 1 == right.owned.first()
                        && random.nextBoolean()) {
                    beginMerge(left, right);
                    return;
                }
            }
        }
    }

    private void tick(Shard shard) {
        shard.model.apply(shard.version(), clock, new Command.EvictExpired(List.of()));
    }

    private void beginMerge(Shard left, Shard right) {
        int first = right.owned.first();
        int last = random.nextBoolean() ? right.owned.last() : first + random.nextInt(right.owned.last() - first + 1);
        if (random.nextInt(3) == 0) {
            give(left, right, last);
        } else {
            ChunkCopy copy = newCopy(right, Math.max(left.epoch, right.epoch) + 1, first, last);
            copying = new Copying(left, left.epoch, right, right.epoch, copy);
        }
    }

    private ChunkCopy newCopy(Shard right, long epoch, int first, int last) {
        return new ChunkCopy(
                (random.nextBoolean() ? this.first : second).of(right),
                new CopyId(right.id, epoch, first, last, ++attempts),
                new ChunkCopy.Limits(1 + random.nextInt(2_000), 1 + random.nextInt(500), 1 << 20));
    }

    /** Sends the next part of the copy, or abandons the copy if a split or a clear has interrupted it. */
    private void copyNextPart() {
        Shard left = copying.left();
        if (copying.canContinue()) {
            send(left, copying.copy().next());
            return;
        }
        if (random.nextBoolean()) {
            send(left, new OwnershipCommand.DiscardCopy(copying.copy().id()));
        }
        copying.copy().close();
        copying = null;
    }

    private void send(Shard left, Command command) {
        for (int times = random.nextInt(10) == 0 ? 2 : 1; times > 0; times--) {
            assertThat(apply(left, 0, 0, 0, command)).as("seed %d", seed).isEqualTo(new CommandResult.Done());
            tick(left);
        }
    }

    /** Sends all remaining parts of a copy except the last part, and returns the last part. */
    private OwnershipCommand.CopyPart allButTheLastCopyPart(Shard left, ChunkCopy copy) {
        try (copy) {
            copy.finish();
            OwnershipCommand.CopyPart part = copy.next();
            for (; !part.isLast(); part = copy.next()) {
                send(left, part);
            }
            return part;
        }
    }

    private void give(Shard left, Shard right, int last) {
        int first = right.owned.first();
        long epoch = Math.max(left.epoch, right.epoch) + 1;
        var give = new OwnershipCommand.GiveSlots(right.epoch, epoch, first, last, left.id);
        var stale = new OwnershipCommand.GiveSlots(right.epoch - 1, epoch, first, last, left.id);
        assertThat(apply(right, 0, 0, 0, stale)).isEqualTo(new CommandResult.WrongShard(right.epoch));
        tick(right);
        for (int times = 1 + random.nextInt(2); times > 0; times--) {
            assertThat(apply(right, 0, 0, 0, give)).as("seed %d", seed).isEqualTo(new CommandResult.Done());
            tick(right);
        }
        Map<String, StoredValue> entries = new TreeMap<>();
        right.model.entries.forEach((key, value) -> {
            if (KeySlot.of(key.getBytes(ISO_8859_1)) <= last) {
                entries.put(key, value);
            }
        });
        right.model.entries.keySet().removeAll(entries.keySet());
        right.owned = last == right.owned.last() ? SlotRanges.NONE : right.owned.from(last + 1);
        right.epoch = epoch;
        right.given = new Given(give, left, entries, false);
        left.isTaking = true;
    }

    private void absorb(Shard right, Given given) {
        Shard left = given.to();
        OwnershipCommand.GiveSlots give = given.command();
        Replicas from = random.nextBoolean() ? first : second;
        MergeChunk piece =
                from.of(right).readGiven(give.epoch(), from.of(right).sessions().get());
        Command absorb = absorbing(right, give, piece);
        int how = random.nextInt(copying == null ? 3 : 12);
        if (how == 1) {
            absorb = allButTheLastPart(left, right, give, piece);
        } else if (how == 2) {
            absorb = allButTheLastCopyPart(left, newCopy(right, give.epoch(), give.first(), give.last()));
        } else if (how > 2) {
            absorb = allButTheLastCopyPart(left, copying.copy());
            copiedWhileServing++;
        }
        copying = null;
        for (int times = 1 + random.nextInt(2); times > 0; times--) {
            assertThat(apply(left, 0, 0, 0, absorb)).as("seed %d", seed).isEqualTo(new CommandResult.Done());
            if (left.isTaking) {
                left.versionOffset = Math.max(left.versionOffset, piece.versionFloor() - left.index);
                left.isTaking = false;
            }
            left.model.timeMillis = Math.max(left.model.timeMillis, piece.logTimeMillis());
            left.model.entries.putAll(given.entries());
            tick(left);
        }
        left.owned = left.owned.upTo(give.last());
        left.epoch = give.epoch();
        left.sessions.addAll(right.sessions);
        right.floors.forEach((session, floor) -> left.floors.merge(session, floor, Math::max));
        for (Sent one : right.sent) {
            if (!left.sent.contains(one)) {
                left.sent.add(one);
            }
        }
        right.given = new Given(give, left, Map.of(), true);
        merged++;
    }

    private static OwnershipCommand.AbsorbSlots absorbing(
            Shard right, OwnershipCommand.GiveSlots give, MergeChunk piece) {
        return new OwnershipCommand.AbsorbSlots(right.id, give.epoch(), give.first(), give.last(), piece);
    }

    /**
     * A merge sends each chunk of data in several parts. This method sends all parts of a chunk except the last, and
     * returns the last part. The method may first send parts of earlier, abandoned attempts.
     */
    private Command allButTheLastPart(Shard left, Shard right, OwnershipCommand.GiveSlots give, MergeChunk piece) {
        for (long attempt = random.nextInt(3); ; attempt--) {
            List<MergeChunk> parts = ChunkParts.of(piece, 1 + random.nextInt(100));
            int sent = attempt == 0 ? parts.size() - 1 : random.nextInt(parts.size());
            for (int number = 0; number <= sent; number++) {
                Command part = new OwnershipCommand.AbsorbPart(
                        attempt,
                        number,
                        number == parts.size() - 1,
                        new OwnershipCommand.AbsorbSlots(
                                right.id, give.epoch(), give.first(), give.last(), parts.get(number)));
                if (number == parts.size() - 1) {
                    if (attempt == 0) {
                        return part;
                    }
                    break;
                }
                assertThat(apply(left, 0, 0, 0, part)).as("seed %d", seed).isEqualTo(new CommandResult.Done());
                tick(left);
                if (random.nextInt(10) == 0) {
                    assertThat(apply(left, 0, 0, 0, part))
                            .as("seed %d, a part that comes twice", seed)
                            .isEqualTo(new CommandResult.Done());
                    tick(left);
                }
                if (random.nextInt(10) == 0) {
                    var early =
                            new OwnershipCommand.AbsorbPart(attempt, number + 2, true, absorbing(right, give, piece));
                    assertThat(apply(left, 0, 0, 0, early))
                            .as("seed %d, a part that comes before others", seed)
                            .isEqualTo(new CommandResult.WrongShard(left.epoch));
                    tick(left);
                }
            }
        }
    }

    /** Asserts that both replicas of every shard match the model and have the same observable state. */
    void check() {
        for (Shard shard : shards.values()) {
            assertModel(shard, first.of(shard));
            assertThat(picture(first.of(shard)))
                    .as("seed %d, shard %d", seed, shard.id)
                    .isEqualTo(picture(second.of(shard)));
        }
    }

    private void assertModel(Shard shard, ShardStateMachine machine) {
        List<String> alive = new ArrayList<>();
        for (byte[] key : allKeys()) {
            QueryResult expected = shard.owned.contains(KeySlot.of(key))
                    ? new QueryResult.Value(shard.model.entries.get(ShardModel.s(key)))
                    : new QueryResult.WrongShard(shard.epoch);
            assertThat(QueryCodec.encode(machine.query(new Query.Get(key), shard.model.timeMillis)))
                    .as("seed %d, shard %d, key %s", seed, shard.id, ShardModel.s(key))
                    .isEqualTo(QueryCodec.encode(expected));
            if (shard.model.entries.containsKey(ShardModel.s(key))) {
                alive.add(ShardModel.s(key));
            }
        }
        assertThat(scanned(shard, machine))
                .as("seed %d, shard %d", seed, shard.id)
                .hasSameElementsAs(alive);
        var any = (QueryResult.Keys) machine.query(new Query.RandomKey(random.nextLong()), 0);
        assertThat(any.keys()).as("seed %d, shard %d", seed, shard.id).hasSize(alive.isEmpty() ? 0 : 1);
        any.keys().forEach(key -> assertThat(alive).contains(ShardModel.s(key)));
    }

    private List<String> scanned(Shard shard, ShardStateMachine machine) {
        List<String> keys = new ArrayList<>();
        for (var range : shard.owned.ranges()) {
            long cursor = new ScanPosition(range.first(), 0, 77).toCursor();
            long end = (long) (range.last() + 1) << 39;
            do {
                var page = (QueryResult.Page) machine.query(new Query.Scan(cursor, 20), 0);
                page.keys().forEach(key -> keys.add(ShardModel.s(key)));
                cursor = page.nextCursor();
            } while (cursor != 0 && cursor < end);
        }
        return keys;
    }

    /** Returns the observable state of a state machine. Must be called on the apply thread. */
    static Picture picture(ShardStateMachine of) {
        Map<String, String> found = new TreeMap<>();
        List<Integer> slotSizes = new ArrayList<>();
        for (byte[] key : allKeys()) {
            int slot = KeySlot.of(key);
            if (of.query(new Query.SlotSize(slot), 0) instanceof QueryResult.Count count) {
                slotSizes.add((int) count.count());
                StoredValue value = of.store().get(slot, key);
                if (value != null) {
                    found.put(
                            ShardModel.s(key),
                            value.version() + " until " + value.expiresAtMillis() + ": " + ShardModel.s(value.value()));
                }
            }
        }
        List<String> expiring = new ArrayList<>();
        // The stores in memory treat the largest expiry time as "never", but the store on disk does not.
        of.collectExpired(Long.MAX_VALUE - 1, Integer.MAX_VALUE).forEach(key -> expiring.add(ShardModel.s(key)));
        return new Picture(
                of.appliedIndex(),
                of.logTimeMillis(),
                of.size(),
                found,
                slotSizes,
                expiring.stream().distinct().sorted().toList());
    }

    /**
     * Replays the log entries that the shard's replica has not applied yet. If those entries split off new shards, also
     * replays the logs of the new shards.
     */
    void replay(Replicas replicas, int shard) {
        ShardStateMachine machine = replicas.machines.get(shard);
        List<Integer> before = new ArrayList<>(replicas.machines.keySet());
        for (Entry entry : shards.get(shard).log) {
            if (entry.index() > machine.appliedIndex()) {
                CommandResult result =
                        machine.apply(entry.index(), entry.envelope().clone());
                assertThat(ResultCodec.encode(result))
                        .as("seed %d, shard %d, entry %d", seed, shard, entry.index())
                        .isEqualTo(entry.result());
            }
        }
        List<Integer> made = new ArrayList<>(replicas.machines.keySet());
        made.removeAll(before);
        made.stream().filter(child -> child > shard).forEach(child -> replay(replicas, child));
        assertThat(picture(machine)).as("seed %d, shard %d", seed, shard).isEqualTo(picture(first.machines.get(shard)));
    }

    @Override
    public void close() {
        first.close();
        second.close();
    }
}
