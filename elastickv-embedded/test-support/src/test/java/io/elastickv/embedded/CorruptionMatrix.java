package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.ReplicaInfo;
import io.elastickv.embedded.corruption.Damage;
import io.elastickv.embedded.corruption.FileRegion;
import io.elastickv.embedded.corruption.NodeFileRegions;
import io.elastickv.embedded.corruption.OutcomeTable;
import io.elastickv.embedded.corruption.OutcomeTable.Outcome;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Corrupts the files of one stopped member, called the victim, and restarts that member. Each run applies one
 * corruption. The victim must never return a wrong result, but may do any of the following:
 *
 * <ul>
 *   <li>repair the files;
 *   <li>refuse to start, with a helpful message;
 *   <li>not notice the corruption.
 * </ul>
 *
 * <p>After each run, the member's local contents must equal the written data. If the member refuses to start, the
 * original file is restored, so that the next run begins with a healthy cluster.
 */
public final class CorruptionMatrix implements AutoCloseable {

    private static final int VICTIM = 2;
    private static final int SHARDS = TestEngine.isBuiltIn() ? 2 : 1;
    private static final int WRITES_BETWEEN = 20;
    private static final long CHECKPOINT_BYTES = 32 << 10;
    private static final long SEGMENT_BYTES = 128 << 10;

    /**
     * A filter for debugging. The test runs only the corruptions whose name in the printed table of outcomes contains
     * this pattern.
     */
    private static final Pattern ONLY = Pattern.compile(System.getProperty("elastickv.corruption.only", ""));

    /** Words that tell an operator what to do. */
    private static final Pattern REMEDY =
            Pattern.compile("restore|copy|empty director|remove|delete|replace|restart|correct the|use the version|give"
                    + " this node|wipe");

    /** Matches a log line about corruption from which the node recovers. */
    private static final Pattern MENTIONS_DAMAGE = Pattern.compile(
            "damaged|torn|corrupt|unreadable|cannot be read|not readable|checksum|falls? back|older checkpoint|ignored"
                    + "|ignoring|overwritten|removed|incomplete|rebuil[dt]|fetch|lost|snapshot");

    /**
     * Matches a log line showing that the node fetched missing data from other nodes. The data is either a snapshot or
     * entries that were missing from the end of the log.
     */
    private static final Pattern MENTIONS_PEERS = Pattern.compile("fetched|rebuil[dt]|torn|cut off");

    private final LocalCluster cluster;
    private final ContentModel model;
    private final SplittableRandom random;
    private final OutcomeTable table = new OutcomeTable();
    private final Map<String, Integer> inflicted = new TreeMap<>();
    private final ListAppender<ILoggingEvent> said = new ListAppender<>();
    private final Logger logger = (Logger) LoggerFactory.getLogger("io.elastickv");
    private final Logger fetches =
            (Logger) LoggerFactory.getLogger("io.elastickv.embedded.internal.replicas.checkpoint.SnapshotFetch");
    private final boolean verbose;
    private final List<String> complaints = new ArrayList<>();
    private @Nullable Damage last;
    private int runs;

    public CorruptionMatrix(long seed, boolean verbose) {
        this.random = new SplittableRandom(seed);
        this.model = new ContentModel(seed);
        this.verbose = verbose;
        said.start();
        logger.setLevel(Level.INFO);
        fetches.setLevel(Level.DEBUG); // A fetched snapshot shows that the peers have repaired the damage.
        logger.setAdditive(false);
        logger.addAppender(said);
        this.cluster = LocalCluster.builder()
                .shards(SHARDS)
                .electionTimeout(Duration.ofMillis(300))
                .customize((i, builder) ->
                        builder.checkpoints(CHECKPOINT_BYTES, 1 << 20).segmentBytes(SEGMENT_BYTES))
                .startAndAwaitReady();
        model.write(cluster.store(0), 1_500);
    }

    /** Returns the regions of the victim's files. The victim must be stopped. */
    private List<FileRegion> regions() {
        try {
            return NodeFileRegions.of(cluster.directoryOf(VICTIM));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Performs one run, which corrupts a random position in the region that has been corrupted least often.
     *
     * @param kind the kind of corruption
     */
    public void run(Damage.Kind kind) {
        runs++;
        long start = System.nanoTime();
        model.write(cluster.store(random.nextInt(cluster.size())), WRITES_BETWEEN);
        boolean killed = random.nextBoolean();
        if (killed) {
            endAsIfKilled();
        } else {
            cluster.stop(VICTIM);
        }
        undoLast();
        FileRegion region = choose(kind);
        if (random.nextInt(3) == 0) {
            model.write(cluster.store(0), WRITES_BETWEEN); // The victim must also catch up on these writes.
        }
        try {
            Damage damage = Damage.inflict(region, kind, random);
            last = damage;
            Outcome outcome = restart(damage, killed);
            table.add(damage, outcome);
            verify(damage, outcome);
            if (verbose) {
                System.out.printf(Locale.ROOT, "    %s, %.1f s%n", outcome, (System.nanoTime() - start) / 1e9);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void undoLast() {
        Damage damage = last;
        if (damage != null) {
            try {
                damage.undoInCheckpoint();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /**
     * Returns the file region that has been corrupted least often so far. For truncations and deletions, the count is
     * kept per file type instead of per region.
     */
    private FileRegion choose(Damage.Kind kind) {
        Map<String, List<FileRegion>> choices = new TreeMap<>();
        for (FileRegion region : regions()) {
            if ((kind == Damage.Kind.FLIP && region.length() == 0)
                    || !ONLY.matcher(region.name()).find()) {
                continue;
            }
            String name = kind + " " + (kind == Damage.Kind.FLIP ? region.name() : region.kind());
            choices.computeIfAbsent(name, any -> new ArrayList<>()).add(region);
            inflicted.putIfAbsent(name, 0);
        }
        int least = choices.keySet().stream().mapToInt(inflicted::get).min().orElseThrow();
        List<String> due = choices.keySet().stream()
                .filter(name -> inflicted.get(name) == least)
                .toList();
        String name = due.get(random.nextInt(due.size()));
        inflicted.merge(name, 1, Integer::sum);
        List<FileRegion> regions = choices.get(name);
        return regions.get(random.nextInt(regions.size()));
    }

    /**
     * Counts this kind of corruption for each file region, and returns the lowest count. Regions that were never
     * corrupted are not counted, so the result is meaningful only once every region has been corrupted.
     */
    public int rounds(Damage.Kind kind) {
        return inflicted.entrySet().stream()
                .filter(entry -> entry.getKey().startsWith(kind + " "))
                .mapToInt(Map.Entry::getValue)
                .min()
                .orElse(0);
    }

    /**
     * Stops the member under test, and leaves its files as they would be after SIGKILL. The files therefore lack the
     * data that the log writes during a clean shutdown.
     *
     * <p>The method copies the files of the running member. The member is first cut off from the network, so that it
     * cannot acknowledge a write that the copy lacks.
     */
    private void endAsIfKilled() {
        cluster.isolate(VICTIM);
        Path directory = cluster.directoryOf(VICTIM);
        Path copy = directory.resolveSibling("copy");
        Awaitility.await("files that stay as they are while they are copied")
                .atMost(Duration.ofSeconds(20))
                .until(() -> copyIfStill(directory, copy));
        cluster.crash(VICTIM);
        cluster.awaitCrash(VICTIM);
        delete(directory);
        try {
            Files.move(copy, directory);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        cluster.heal();
    }

    private Outcome restart(Damage damage, boolean killed) throws IOException {
        synchronized (said) {
            said.list.clear();
        }
        String refusal = tryStart();
        List<String> messages = messages(damage);
        if (verbose || (refusal != null && !helps(damage, refusal))) {
            System.out.println("run " + runs + ": " + damage + (killed ? " after a kill: " : ": ")
                    + (refusal != null
                            ? "refused: " + refusal
                            : messages.isEmpty() ? "serves" : "serves, said " + messages));
        }
        if (refusal != null) {
            if (cluster.isRunning(VICTIM)) {
                cluster.stop(VICTIM);
            }
            if (!helps(damage, refusal)) {
                complaints.add(damage + ": does not name the file or what to do: " + refusal);
            }
            damage.undo();
            String again = tryStart();
            assertThat(again).as("%s: with the file as it was", damage).isNull();
            return Outcome.REFUSED;
        }
        String all = String.join("; ", messages).toLowerCase(Locale.ROOT);
        return MENTIONS_PEERS.matcher(all).find()
                ? Outcome.REPAIRED_FROM_PEERS
                : messages.isEmpty() ? Outcome.NO_EFFECT : Outcome.REPAIRED_ALONE;
    }

    /**
     * Starts the member whose files were corrupted. Returns null if the member serves requests. Otherwise, returns the
     * reason why it does not.
     */
    private @Nullable String tryStart() {
        try {
            cluster.restart(VICTIM);
        } catch (IllegalStateException e) {
            return e.getMessage();
        }
        try {
            cluster.node(VICTIM).awaitReady(Duration.ofSeconds(20));
            return null;
        } catch (ElastickvException e) {
            return e.getMessage();
        }
    }

    private static boolean helps(Damage damage, String message) {
        // If a file is missing, the node's error message can name only the directory, not the file.
        Path file = damage.file();
        boolean names = message.contains(file.getFileName().toString())
                || message.contains(file.getParent().toString());
        return names && REMEDY.matcher(message.toLowerCase(Locale.ROOT)).find();
    }

    /** Returns the log lines about corruption or repair that the victim has written since it started. */
    private List<String> messages(Damage damage) {
        List<String> messages = new ArrayList<>();
        synchronized (said) {
            for (ILoggingEvent event : said.list) {
                String message = event.getFormattedMessage();
                boolean byVictim = event.getThreadName().startsWith("elastickv-" + LocalCluster.nameOf(VICTIM) + "-")
                        || message.contains("node " + LocalCluster.nameOf(VICTIM) + ":")
                        || message.contains(cluster.directoryOf(VICTIM).toString());
                boolean namesFile = event.getLevel().isGreaterOrEqual(Level.WARN)
                        && message.contains(damage.file().getFileName().toString());
                boolean speaksOfDamage = MENTIONS_DAMAGE
                        .matcher(message.toLowerCase(Locale.ROOT))
                        .find();
                if (byVictim && (namesFile || speaksOfDamage)) {
                    messages.add(event.getLevel() + " " + message);
                }
            }
        }
        return messages;
    }

    private void verify(Damage damage, Outcome outcome) {
        Awaitility.await(damage + ", " + outcome + ": the member has caught up")
                .atMost(Duration.ofSeconds(20))
                .pollInterval(Duration.ofMillis(10))
                .until(this::victimHasCaughtUp);
        Awaitility.await(damage + ", " + outcome)
                .atMost(Duration.ofSeconds(10))
                .pollInterval(Duration.ofMillis(20))
                .untilAsserted(() -> assertThat(model.differences(cluster.store(VICTIM), ReadConsistency.local()))
                        .as("%s, %s: what the member has itself", damage, outcome)
                        .isEmpty());
        if (random.nextInt(4) == 0) {
            // Also check that there are no extra keys. Only a leader reports the number of keys.
            for (int shard = 0; shard < SHARDS; shard++) {
                cluster.node(0).admin().transferLeadership(shard, LocalCluster.nameOf(VICTIM), Duration.ofSeconds(10));
            }
            assertThat(cluster.store(VICTIM).size())
                    .as("%s, %s", damage, outcome)
                    .isEqualTo(model.size());
            assertThat(model.differences(cluster.store(0), ReadConsistency.linearizable()))
                    .as("%s, %s: what the member answers as a leader", damage, outcome)
                    .isEmpty();
        }
    }

    private boolean victimHasCaughtUp() {
        try {
            for (int shard = 0; shard < SHARDS; shard++) {
                for (ReplicaInfo replica : cluster.node(0).cluster().replicas(shard, Duration.ofSeconds(2))) {
                    if (replica.lag() > 0) {
                        return false;
                    }
                }
            }
            return true;
        } catch (ElastickvException e) {
            return false; // The shard temporarily has no leader.
        }
    }

    /** Returns a description of each refusal to start whose message was not helpful. */
    public List<String> complaints() {
        return complaints;
    }

    public OutcomeTable table() {
        return table;
    }

    /** Copies a directory. Returns false and leaves no copy if a checkpoint was in progress during the copy. */
    private static boolean copyIfStill(Path from, Path to) {
        try {
            List<String> before = listing(from);
            for (Path file : files(from)) {
                Files.copy(file, to.resolve(from.relativize(file).toString()));
            }
            if (listing(from).equals(before)) {
                return true;
            }
        } catch (NoSuchFileException e) {
            // A file was deleted between the listing and the copy.
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        if (Files.exists(to)) {
            delete(to);
        }
        return false;
    }

    private static List<Path> files(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.toList();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private static List<String> listing(Path directory) throws IOException {
        List<String> lines = new ArrayList<>();
        for (Path file : files(directory)) {
            lines.add(file + " " + Files.size(file) + " " + Files.getLastModifiedTime(file));
        }
        return lines;
    }

    private static void delete(Path directory) {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        logger.detachAppender(said);
        logger.setAdditive(true);
        logger.setLevel(null);
        fetches.setLevel(null);
        cluster.close();
    }
}
