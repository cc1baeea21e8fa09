package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.storage.CachedReads;
import io.elastickv.embedded.internal.storage.DiskAccess;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.SlotReader;
import io.elastickv.embedded.internal.storage.StoreLoader;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * Makes stores in memory behave like stores on a slow disk: reads miss the cache at random, and writes are sometimes
 * refused or delayed. The class also checks that {@link ExpectedReads} foresees the reads of a command. Not
 * thread-safe.
 */
public final class SlowDisk implements DiskAccess {

    /** The kinds of data that a store on disk loads separately. */
    private enum Data {
        VALUE,
        INFO,
        OLD_ENTRY,
        KEYS,
        EXPIRIES,
        EXPIRY_CHANGE,
        REMOVAL
    }

    private enum Phase {
        SERVING,
        PREPARING,
        FORESEEING,
        APPLYING
    }

    private record Access(Data data, int slot, KeyInterval keys) {
        boolean covers(Access other) {
            KeyInterval both = keys.intersect(other.keys);
            return slot == other.slot
                    && (data == other.data
                            || (data == Data.REMOVAL && other.data == Data.KEYS)
                            || (data == Data.INFO && other.data == Data.OLD_ENTRY))
                    && Arrays.equals(both.from(), other.keys.from())
                    && Arrays.equals(both.to(), other.keys.to());
        }
    }

    private final RandomGenerator random;
    private final Executor readers;
    private final Consumer<AssertionError> onUnforeseen;
    private final List<Access> loaded = new ArrayList<>();
    private Phase phase = Phase.SERVING;
    private String commandName = "";

    /** Creates a disk whose delays are those of {@code readers}. */
    public SlowDisk(RandomGenerator random, Executor readers, Consumer<AssertionError> onUnforeseen) {
        this.random = random;
        this.readers = readers;
        this.onUnforeseen = onUnforeseen;
    }

    /** Puts a store on this disk, together with all stores that are derived from the store. */
    public ShardStore wrap(ShardStore store) {
        return intercept(ShardStore.class, store, (method, arguments) -> {
            switch (method) {
                case "get", "getTimed" -> access(store, Data.VALUE, (int) arguments[0], only(arguments[1]));
                case "describe" -> access(store, Data.INFO, (int) arguments[0], only(arguments[1]));
                case "put", "remove" -> write(store, (int) arguments[0], only(arguments[1]));
                case "setExpiry" -> {
                    access(store, Data.EXPIRY_CHANGE, (int) arguments[0], only(arguments[1]));
                    access(store, Data.INFO, (int) arguments[0], only(arguments[1]));
                }
                case "removeRange" -> access(store, Data.REMOVAL, (int) arguments[0], (KeyInterval) arguments[1]);
                case "read" -> arguments[1] = observed((int) arguments[0], arguments[1]);
                default -> {}
            }
        });
    }

    @SuppressWarnings("unchecked")
    private Function<SlotReader, ?> observed(int slot, Object read) {
        return reader -> ((Function<SlotReader, ?>) read)
                .apply(intercept(SlotReader.class, reader, (method, arguments) -> {
                    switch (method) {
                        case "get" -> access(reader, Data.VALUE, slot, only(arguments[0]));
                        case "describe" -> access(reader, Data.INFO, slot, only(arguments[0]));
                        case "keys", "count" -> access(reader, Data.KEYS, slot, (KeyInterval) arguments[0]);
                        case "countExpired" -> {
                            if (reader.countExpired(KeyInterval.ALL, (long) arguments[1]) > 0) {
                                access(reader, Data.EXPIRIES, slot, KeyInterval.ALL);
                            }
                        }
                        default -> {}
                    }
                }));
    }

    private <T> T intercept(Class<T> type, T target, BiConsumer<String, Object[]> before) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    if (method.getName().equals("disk")) {
                        return this;
                    } else if (method.isDefault()
                            && List.of("keys", "countLive", "write").contains(method.getName())) {
                        return InvocationHandler.invokeDefault(proxy, method, arguments);
                    }
                    before.accept(method.getName(), arguments);
                    try {
                        Object result = method.invoke(target, arguments);
                        if (result instanceof StoreLoader loader) {
                            return intercept(StoreLoader.class, loader, (name, unused) -> {});
                        }
                        return result instanceof ShardStore derived ? wrap(derived) : result;
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                }));
    }

    private static KeyInterval only(Object key) {
        byte[] bytes = (byte[]) key;
        return new KeyInterval(bytes, Arrays.copyOf(bytes, bytes.length + 1));
    }

    /** A write looks up the old entry, and leaves the new entry in the write buffer. */
    private void write(ShardStore store, int slot, KeyInterval key) {
        if (phase == Phase.APPLYING) {
            access(store, Data.OLD_ENTRY, slot, key);
            loaded.add(new Access(Data.INFO, slot, key));
            loaded.add(new Access(Data.VALUE, slot, key));
        }
    }

    private void access(ShardStore store, Data data, int slot, KeyInterval keys) {
        store.read(slot, reader -> {
            access(reader, data, slot, keys);
            return true;
        });
    }

    private void access(SlotReader reader, Data data, int slot, KeyInterval keys) {
        if (phase == Phase.APPLYING && reader.count(KeyInterval.ALL) == 0) {
            // An empty slot needs no reads, and the command's own writes stay in the write buffer.
            for (Data any : Data.values()) {
                loaded.add(new Access(any, slot, KeyInterval.ALL));
            }
        }
        access(new Access(data, slot, keys));
    }

    private void access(Access access) {
        if (access.keys.isEmpty() || isResident(access.keys.from())) {
            return;
        }
        if (phase == Phase.FORESEEING) {
            loaded.add(access);
        } else if (phase == Phase.APPLYING && loaded.stream().noneMatch(earlier -> earlier.covers(access))) {
            onUnforeseen.accept(new AssertionError(commandName + " reads " + access.data + " at the key "
                    + HexFormat.of().formatHex(access.keys.from()) + ", but ExpectedReads does not list that read"));
        } else if (CachedReads.areRequired() && random.nextInt(8) == 0) {
            throw new CachedReads.Miss();
        }
    }

    /** Returns whether a key or a prefix belongs to the state that every store keeps in memory. */
    private static boolean isResident(byte[] key) {
        if (key.length < ReservedKeys.SYSTEM_PREFIX_BYTES || !ReservedKeys.SYSTEM_KEYS.contains(key)) {
            return false;
        }
        byte kind = ReservedKeys.kindOf(key);
        return kind >= 'a' && kind != ReservedKeys.FUNCTION_RESULTS;
    }

    /** Runs {@code apply}, which applies {@code envelope}, and reports each read that was not foreseen. */
    public <T> T checkReads(ShardStateMachine machine, byte[] envelope, Supplier<T> apply) {
        Envelope decoded = CommandCodec.decode(envelope);
        commandName = decoded.command().getClass().getSimpleName();
        loaded.clear();
        return during(Phase.FORESEEING, () -> {
            ExpectedReads reads = new ExpectedReads(machine.state(), this);
            reads.add(decoded.command());
            reads.all().forEach(Runnable::run);
            return during(Phase.APPLYING, apply);
        });
    }

    /** Calls {@link ShardStateMachine#prepare} with write buffers that are sometimes full. */
    public CompletableFuture<?> prepare(ShardStateMachine machine, byte[] envelope, Supplier<List<byte[]>> following) {
        return during(Phase.PREPARING, () -> machine.prepare(envelope, following));
    }

    private <T> T during(Phase next, Supplier<T> work) {
        phase = next;
        try {
            return work.get();
        } finally {
            phase = Phase.SERVING;
        }
    }

    @Override
    public Executor readers() {
        return readers;
    }

    @Override
    public boolean isCongested() {
        return random.nextInt(32) == 0;
    }

    /** Delays only {@link #prepare}, because a recovery would block the simulation's only thread. */
    @Override
    public CompletableFuture<?> whenWritable() {
        return phase == Phase.PREPARING && isCongested()
                ? CompletableFuture.runAsync(() -> {}, readers)
                : CompletableFuture.completedFuture(true);
    }

    @Override
    public void prepareRemoval(int slot, KeyInterval interval) {
        access(new Access(Data.REMOVAL, slot, interval));
        access(new Access(Data.EXPIRIES, slot, KeyInterval.ALL));
    }

    @Override
    public void prepareWrite(int slot, byte[] key) {
        access(new Access(Data.OLD_ENTRY, slot, only(key)));
    }

    @Override
    public void prepareExpiry(int slot, byte[] key) {
        access(new Access(Data.EXPIRY_CHANGE, slot, only(key)));
    }

    @Override
    public void prepareSplit() {}

    @Override
    public boolean hasOutdatedCheckpoints() {
        return false;
    }

    @Override
    public void markInstalled() {}
}
