package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.ImportMode;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.transport.LinkFilter;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.io.Writer;
import java.lang.reflect.Constructor;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import java.util.stream.IntStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that data written by a released commit opens completely in this version. A subclass writes and checks the data
 * of one module.
 *
 * <p>The data is in a zip resource in the subclass's package. The archive contains the directories of a stopped
 * cluster, the directories of a killed cluster, and a backup.
 *
 * <p>To generate the archive, {@link #main} is run with the libraries of the released commit. The code that writes the
 * data may therefore use only the API of that commit. See {@code docs/internals/releasing.md}.
 */
@Timeout(240)
public abstract class ReleasedDataContract {
    protected static final Duration PATIENCE = Duration.ofMinutes(1);

    /** The places from which released data is read. */
    protected enum Source {
        STOPPED,
        KILLED,
        BACKUP
    }

    private static final String WRITTEN_AT = "writtenAtMillis";

    private final String archive;
    private final TestEngine engine;
    private final int subnet;
    private final int size;
    private final List<ElastickvNode> nodes = new ArrayList<>();
    private long clockOffsetMillis;
    private boolean offHeap;

    @TempDir
    private Path directory;

    /** Creates the tests for data that release 0.1.0 wrote. */
    protected ReleasedDataContract(int subnet, int size) {
        this("385b628a.zip", TestEngine.BUILT_IN, subnet, size);
    }

    /**
     * Creates the tests for one data set.
     *
     * @param archive the name of the resource
     * @param subnet the nodes listen on {@code 127.42.subnet.*}; the addresses are part of the data
     * @param size the number of nodes
     */
    protected ReleasedDataContract(String archive, TestEngine engine, int subnet, int size) {
        this.archive = archive;
        this.engine = engine;
        this.subnet = subnet;
        this.size = size;
    }

    /** Writes the data, and records in {@code notes} the values that an application would store elsewhere. */
    protected abstract void write(ElastickvNode node, Properties notes) throws Exception;

    /** Starts operations that are still in progress when the backup is taken and when the cluster is killed. */
    protected void startUnfinishedWork(ElastickvNode node, Properties notes) {}

    /**
     * Checks the data. This method must not change the checked data, because the same check runs again after a restart.
     */
    protected abstract void check(ElastickvNode node, Properties notes, Source source) throws Exception;

    /** Changes the data after the last check, as an application would after the upgrade. */
    protected void keepUsing(ElastickvNode node, Properties notes) throws Exception {}

    /** Returns the storage that wrote the data. Data of the heap storage is also opened off heap. */
    protected StorageEngine storage() {
        return StorageEngine.HEAP;
    }

    /** Returns the wall clock of the nodes. */
    protected final InstantSource clock() {
        return InstantSource.offset(InstantSource.system(), Duration.ofMillis(clockOffsetMillis));
    }

    /**
     * Generates the data.
     *
     * @param args the name of the subclass, and an empty directory
     */
    public static void main(String[] args) throws Exception {
        Constructor<?> constructor = Class.forName(args[0]).getDeclaredConstructor();
        constructor.setAccessible(true);
        ((ReleasedDataContract) constructor.newInstance()).generate(Path.of(args[1]));
    }

    private void generate(Path root) throws Exception {
        Properties notes = startAndWrite(root.resolve("stopped"));
        stop();
        save(notes, root.resolve("stopped"));

        notes = startAndWrite(root.resolve("killed"));
        startUnfinishedWork(nodes.get(0), notes);
        nodes.get(0).backups().exportTo(root.resolve("backup"), PATIENCE);
        save(notes, root.resolve("killed"));
        Runtime.getRuntime().halt(137);
    }

    private Properties startAndWrite(Path cluster) throws Exception {
        start(cluster);
        ElastickvNode node = nodes.get(0);
        awaitCurrentVersion(node);
        node.admin().setAutomation(Automation.OFF, PATIENCE);
        // A node saves its copy of the catalog every few seconds.
        for (int i = 1; i <= size && engine == TestEngine.BUILT_IN; i++) {
            await().atMost(PATIENCE).until(cluster.resolve("n" + i + "/catalog").toFile()::exists);
        }
        Properties notes = new Properties();
        write(node, notes);
        return notes;
    }

    /** Saves the notes in a directory, together with the current time. */
    static void save(Properties notes, Path cluster) throws IOException {
        notes.setProperty(WRITTEN_AT, Long.toString(System.currentTimeMillis()));
        try (Writer out = Files.newBufferedWriter(cluster.resolve("notes.properties"))) {
            notes.store(out, null);
        }
    }

    /** Keeps the forks of other modules, which may run the same test, from using the same addresses. */
    private FileChannel subnetLock;

    @BeforeEach
    final void unpack() throws IOException {
        String name = "elastickv-" + System.getProperty("user.name") + "-subnet-" + subnet + ".lock";
        // Concurrent CI runs share the addresses, but each run has its own java.io.tmpdir.
        String shared = Files.isWritable(Path.of("/tmp")) ? "/tmp" : System.getProperty("java.io.tmpdir");
        subnetLock = FileChannel.open(Path.of(shared, name), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        try {
            subnetLock.lock();
        } catch (OverlappingFileLockException expected) {
            // Another test of this JVM already holds the lock.
        }
        extract(getClass(), archive, directory);
    }

    /** Extracts a zip resource in the package of a test. */
    static void extract(Class<?> test, String archive, Path directory) throws IOException {
        try (InputStream file = Objects.requireNonNull(test.getResourceAsStream(archive));
                ZipInputStream zip = new ZipInputStream(file)) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path target = directory.resolve(entry.getName());
                if (entry.isDirectory()) {
                    Files.createDirectories(target);
                } else {
                    Files.createDirectories(target.getParent());
                    Files.copy(zip, target);
                }
            }
        }
    }

    @AfterEach
    final void stopAndUnlock() throws IOException {
        try {
            stop();
        } finally {
            subnetLock.close();
        }
    }

    final void stop() {
        nodes.forEach(ElastickvNode::close);
        nodes.clear();
    }

    @Test
    final void aStoppedClusterOpensAndOpensAgainAfterTheUpgrade() throws Exception {
        openTwice("stopped", Source.STOPPED);
    }

    @Test
    final void aKilledClusterOpensAndOpensAgainAfterTheUpgrade() throws Exception {
        openTwice("killed", Source.KILLED);
    }

    @Test
    final void aBackupIsRestoredIntoANewCluster() throws Exception {
        Properties notes = travelTo("killed", Duration.ZERO);
        start(directory.resolve("new"));
        ElastickvNode node = nodes.get(0);
        awaitCurrentVersion(node);
        node.backups().importFrom(directory.resolve("backup"), ImportMode.INTO_EMPTY, PATIENCE);
        check(node, notes, Source.BACKUP);
        keepUsing(node, notes);
    }

    private void openTwice(String cluster, Source source) throws Exception {
        Properties notes = travelTo(cluster, Duration.ZERO);
        // Each in-memory storage opens one of the two released clusters, and continues from the files of the other.
        offHeap = source == Source.KILLED;
        ElastickvNode first = open(cluster);
        check(first, notes, source);
        awaitCurrentVersion(first);
        first.store().put(Bytes.utf8("after the upgrade"), Bytes.utf8("1"));
        stop();

        offHeap = !offHeap;
        open(cluster);
        ElastickvNode last = nodes.get(size - 1);
        check(last, notes, source);
        assertThat(last.store().get(Bytes.utf8("after the upgrade"))).isPresent();
        keepUsing(last, notes);
    }

    /**
     * Sets the nodes' clocks to the time at which the cluster's data was written, plus {@code later}. Returns the notes
     * that were saved with the data. Leases and watch history expire, so with the real clock the outcome would depend
     * on the date of the test run.
     */
    protected final Properties travelTo(String cluster, Duration later) throws IOException {
        Properties notes = load(directory.resolve(cluster));
        clockOffsetMillis = clockOffset(notes).plus(later).toMillis();
        return notes;
    }

    /** Returns the offset that sets a clock back to the time at which the notes were saved. */
    static Duration clockOffset(Properties notes) {
        return Duration.ofMillis(Long.parseLong(notes.getProperty(WRITTEN_AT)) - System.currentTimeMillis());
    }

    /** Reads the notes that {@link #save} wrote. */
    static Properties load(Path cluster) throws IOException {
        Properties notes = new Properties();
        try (Reader in = Files.newBufferedReader(cluster.resolve("notes.properties"))) {
            notes.load(in);
        }
        return notes;
    }

    /** Starts the cluster "stopped" or "killed", and returns its first node. */
    protected final ElastickvNode open(String cluster) {
        start(directory.resolve(cluster));
        return nodes.get(0);
    }

    /** Starts a node without storage, which the caller must close. */
    protected final ElastickvNode startClient(String name) {
        ElastickvNode client =
                builder(name).address(host(size + 1), 0).storageless().start();
        client.awaitReady(PATIENCE);
        return client;
    }

    private void start(Path cluster) {
        for (int i = 1; i <= size; i++) {
            nodes.add(builder("n" + i)
                    .address(host(i), 7801)
                    .shards(2)
                    .storage(offHeap && storage() == StorageEngine.HEAP ? StorageEngine.OFF_HEAP : storage())
                    .checkpoints(16 << 10, 1 << 20)
                    .segmentBytes(1 << 20)
                    .dataDirectory(cluster.resolve("n" + i))
                    .start());
        }
        nodes.forEach(node -> node.awaitReady(PATIENCE));
    }

    private Elastickv builder(String name) {
        long offsetMillis = clockOffsetMillis;
        Elastickv builder = Elastickv.builder();
        engine.select(
                builder, IntStream.rangeClosed(1, size).mapToObj(i -> "n" + i).toList());
        return builder.name(name)
                .seeds(IntStream.rangeClosed(1, size)
                        .mapToObj(i -> host(i) + ":7801")
                        .toList())
                .requestTimeout(PATIENCE)
                .faults(LinkFilter.OPEN, () -> System.currentTimeMillis() + offsetMillis);
    }

    private String host(int number) {
        return "127.42." + subnet + "." + number;
    }

    /**
     * Ends the delay of an upgrade, and waits until the newest cluster version that the loaded library supports is
     * active.
     *
     * <p>This method also works when the test data is generated with an older, released library.
     * {@code ClusterVersion.CURRENT} is not a compile-time constant, so its value comes from the library that is
     * loaded.
     */
    static void awaitCurrentVersion(ElastickvNode node) {
        await().atMost(PATIENCE).until(() -> {
            node.admin().resumeUpgrade(PATIENCE);
            return node.admin().upgradeStatus(PATIENCE).activeVersion() == ClusterVersion.CURRENT;
        });
    }
}
