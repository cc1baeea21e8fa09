package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.file.NoSuchFileException;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Checks that broken downloads are repeated, and that an outage never counts as damage. */
final class DownloadsTest {
    private static final String NAME = "log-1-00-0";
    private static final byte[] CONTENT = {1, 2, 3};

    private final MemoryPlace place = new MemoryPlace();
    private final AtomicInteger attempts = new AtomicInteger();

    @BeforeEach
    void storeThreeOfTenSegments() {
        LogHead head = new LogHead();
        head.base = new RestorePoint.Base("log-1-00-base1", new TreeMap<>(), 0, 0);
        head.segmentWriters.put(0L, "1-00");
        head.nextSegment = 10;
        place.compareAndSet(LogHead.NAME, null, head.toText(LogHead.NAME));
        for (String name : head.segmentNames(0, 3)) {
            place.streams.put(name, LogItems.wrap(name, 1, out -> out.putRaw(CONTENT)));
        }
    }

    private byte[] read(MeetingStore source) throws IOException {
        Environment withoutPauses = new Environment() {
            @Override
            public void park(long nanos) {}
        };
        return new Downloads(source, withoutPauses, Downloads.PATIENT, () -> true)
                .read(NAME, data -> LogItems.unwrap(NAME, data.readAllBytes(), ByteReader::getRest));
    }

    private MeetingStore failing(Predicate<String> names, Exception failure) {
        return place.through((method, name, call) -> {
            if (method.equals("readStream") && names.test(name)) {
                throw failure;
            }
            return call.call();
        });
    }

    @Test
    void aDownloadThatFailsForAWhileIsRepeated() throws IOException {
        assertThat(read(failing(
                        name -> name.equals(NAME) && attempts.incrementAndGet() < 50, new IllegalStateException())))
                .isEqualTo(CONTENT);
    }

    @Test
    void aDownloadThatEndsEarlyWithoutAnErrorIsRepeated() throws IOException {
        assertThat(read(place.through((method, name, call) ->
                        attempts.incrementAndGet() < 3 ? InputStream.nullInputStream() : call.call())))
                .isEqualTo(CONTENT);
    }

    @Test
    void aStreamThatIsMissingOrAloneUnreadableIsDamage() {
        assertThatThrownBy(() -> read(failing(NAME::equals, new IOException("archived"))))
                .isInstanceOf(DamagedLogException.class)
                .hasMessageContainingAll(NAME, "archived");
        place.streams.remove(NAME);
        assertThatThrownBy(() -> read(place))
                .isInstanceOf(DamagedLogException.class)
                .hasMessageContainingAll(NAME, "missing");
    }

    @Test
    void aDenialOfAllStreamsAndAnUnmountedVolumeAreNotDamage() {
        assertThatThrownBy(() -> read(failing(name -> true, new IOException("denied"))))
                .isNotInstanceOf(DamagedLogException.class)
                .hasMessageContaining("denied");
        place.records.clear();
        assertThatThrownBy(() -> read(failing(name -> true, new NoSuchFileException(NAME))))
                .isNotInstanceOf(DamagedLogException.class)
                .hasMessageContaining(NAME);
    }

    @Test
    void downloadsThatEndAtDifferentBytesAreNotDamage() throws IOException {
        assertThat(read(place.through((method, name, call) -> attempts.incrementAndGet() < 50
                        ? new ByteArrayInputStream(place.streams.get(name), 0, attempts.get() % 5)
                        : call.call())))
                .isEqualTo(CONTENT);
    }

    @Test
    void aConnectionThatBreaksEveryLongDownloadIsNotDamage() throws IOException {
        place.streams.put("log-1-00-2", new byte[1]);
        InputStream broken = InputStream.nullInputStream();
        broken.close();
        assertThatThrownBy(() -> read(place.through(
                        (method, name, call) -> method.equals("readStream") && place.streams.get(name).length > 4
                                ? new SequenceInputStream(new ByteArrayInputStream(new byte[4]), broken)
                                : call.call())))
                .isNotInstanceOf(DamagedLogException.class)
                .hasMessageContaining(NAME);
    }

    @Test
    void aSecondUnreadableStreamDoesNotHideTheDamage() {
        assertThatThrownBy(() -> read(failing(name -> !name.equals("log-1-00-1"), new IOException("archived"))))
                .isInstanceOf(DamagedLogException.class);
    }

    @Test
    void aStreamThatIsStillBeingWrittenIsNotProbed() {
        place.streams.put("log-1-00-10", new byte[0]);
        Set<String> opened = new HashSet<>();

        assertThatThrownBy(() -> read(failing(
                        name -> {
                            opened.add(name);
                            return name.equals(NAME);
                        },
                        new IOException("archived"))))
                .isInstanceOf(DamagedLogException.class);
        assertThat(opened).containsExactlyInAnyOrder(NAME, "log-1-00-1", "log-1-00-2");
    }
}
