package io.elastickv.redis.internal.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.elastickv.api.Bytes;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.collection.Keyspace;
import io.elastickv.embedded.internal.collection.StoredCollection;
import io.elastickv.embedded.internal.collection.ValueType;
import io.elastickv.redis.SharedNode;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the stored form of streams, and how many store operations a change of a stream needs. */
@ExtendWith(SharedNode.class)
class StreamStorageIT {

    private static final HexFormat HEX = HexFormat.of();
    private static final List<byte[]> FIELDS = List.of(bytes("f"), bytes("value"));

    private final Random random = new Random(41);

    @Test
    void theStoredFormIsPinned() {
        Bytes key = UnsafeBytes.wrap(bytes("pinned stream"));
        run(keyspace -> {
            keyspace.delete(key);
            Stream stream = Stream.findOrCreate(keyspace, key);
            StreamId id = new StreamId(5, 6);
            stream.add(id, FIELDS);
            Group.create(stream, bytes("g"), id, 7);
            Group group = Group.find(stream, bytes("g"));
            group.assign(id, group.touch(bytes("c"), 8, () -> {}), 9, 3);

            StoredCollection stored = keyspace.find(key, ValueType.STREAM);
            assertThat(HEX.formatHex(stored.metadata()))
                    .isEqualTo(longs(5, 6, 0, 0, 1, 2, 5, 6, 5, 6) + "00000001" + "00000021" + "000000a4");
            assertThat(dump(stored, 0)).containsExactly(longs(5, 6) + "=0166" + "0576616c7565");
            assertThat(dump(stored, 2))
                    .containsExactly(
                            longs(0) + "0067=" + longs(1, 5, 6, 7),
                            longs(1) + "0163=" + longs(2, 8),
                            longs(1) + "02" + longs(5, 6) + "=" + longs(9, 3, 2) + "63",
                            longs(1) + "03" + longs(2, 5, 6) + "=");
            keyspace.delete(key);
        });
    }

    @Test
    void aLengthBeyondTheEndOfAnEntryIsRefused() {
        assertThatIllegalStateException()
                .isThrownBy(() -> new StreamEntry(StreamId.MIN, HEX.parseHex("ffffffff07")).reply());
    }

    @Test
    void deliveringOneEntryTouchesFewPagesAmongManyGroupsConsumersAndPendingEntries() {
        Bytes key = UnsafeBytes.wrap(bytes("large stream"));
        int entries = 4000;
        run(keyspace -> {
            keyspace.delete(key);
            Stream stream = Stream.findOrCreate(keyspace, key);
            for (int i = 0; i < 500; i++) {
                Group.create(stream, bytes("g" + i), StreamId.MIN, 0);
            }
            Group group = Group.find(stream, bytes("g250"));
            for (int i = 1; i <= entries; i++) {
                stream.add(new StreamId(i, 0), FIELDS);
                group.assign(new StreamId(i, 0), group.touch(bytes("c" + i % 500), 0, () -> {}), 0, 1);
            }
        });

        int operations = run(keyspace -> {
            Stream stream = Stream.find(keyspace, key);
            StreamId id = new StreamId(entries + 1, 0);
            stream.add(id, FIELDS);
            Group group = Group.find(stream, bytes("g250"));
            group.advance(List.of(id));
            group.assign(id, group.touch(bytes("c7"), 1, () -> {}), 1, 1);
            assertThat(group.acknowledge(new StreamId(2000, 0))).isTrue();
            assertThat(group.pending().size()).isEqualTo(entries);
        });

        assertThat(operations).isLessThan(60);
        run(keyspace -> keyspace.delete(key));
    }

    /** Runs the work in a transaction, and returns the number of calls that the transaction received. */
    private int run(Consumer<Keyspace> work) {
        return SharedNode.node().store().withTimeout(SharedNode.TIMEOUT).transact(tx -> {
            AtomicInteger calls = new AtomicInteger();
            Transaction counting = (Transaction) Proxy.newProxyInstance(
                    Transaction.class.getClassLoader(), new Class<?>[] {Transaction.class}, (proxy, method, args) -> {
                        calls.incrementAndGet();
                        try {
                            return method.invoke(tx, args);
                        } catch (InvocationTargetException failure) {
                            throw failure.getCause();
                        }
                    });
            Keyspace keyspace = new Keyspace(counting, random::nextLong);
            work.accept(keyspace);
            keyspace.flush();
            return calls.get();
        });
    }

    private static List<String> dump(StoredCollection stored, int tree) {
        List<String> lines = new ArrayList<>();
        stored.tree(tree)
                .from(0, false)
                .forEachRemaining(entry -> lines.add(HEX.formatHex(entry.key()) + "=" + HEX.formatHex(entry.value())));
        return lines;
    }

    private static String longs(long... values) {
        StringBuilder text = new StringBuilder();
        for (long value : values) {
            text.append(HEX.toHexDigits(value));
        }
        return text.toString();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}
