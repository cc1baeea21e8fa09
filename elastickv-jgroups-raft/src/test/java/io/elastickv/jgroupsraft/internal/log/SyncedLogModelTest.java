package io.elastickv.jgroupsraft.internal.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.files.FaultyFiles;
import io.elastickv.embedded.internal.files.FaultyFiles.Unsynced;
import io.elastickv.embedded.internal.raft.log.LogIoException;
import io.elastickv.embedded.internal.raft.log.QuietLog;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.junit.jupiter.api.Test;

/**
 * Compares the log with a model under random operations and power cuts. After a power cut, the log must equal the model
 * either before or after the interrupted operation.
 */
@QuietLog
class SyncedLogModelTest {

    private static final int SEEDS = Integer.getInteger("elastickv.seeds", 60);
    private static final List<Unsynced> CUTS = List.of(Unsynced.values());

    @Test
    void randomOperationsAndRepeatedPowerCutsMatchTheModel() {
        for (int seed = 0; seed < SEEDS; seed++) {
            Run run = new Run(seed);
            for (int cut = 0; cut < 15; cut++) {
                run.crashAt(run.random.nextInt(80), CUTS.get(cut % CUTS.size()));
            }
        }
    }

    @Test
    void aPowerCutAtEveryFileOperationLosesNothing() {
        for (int operation = 0; operation < 250; operation++) {
            new Run(1).crashAt(operation, CUTS.get(operation % CUTS.size()));
        }
    }

    private static final class Model {
        final NavigableMap<Long, LogEntry> entries = new TreeMap<>();
        long term = 1;
        String vote = "";
        long commit;

        Model copy() {
            Model copy = new Model();
            copy.entries.putAll(entries);
            copy.term = term;
            copy.vote = vote;
            copy.commit = commit;
            return copy;
        }

        long last() {
            return entries.isEmpty() ? 0 : entries.lastKey();
        }

        long termAt(long index) {
            return entries.containsKey(index) ? entries.get(index).term() : 0;
        }

        void raiseTerm() {
            term++;
            vote = "";
        }

        List<String> describe() {
            List<String> lines = new ArrayList<>();
            entries.forEach((index, entry) -> lines.add(Logs.describe(index, entry)));
            lines.add("term " + term + " vote " + vote + " last " + last() + " size " + entries.size());
            return lines;
        }
    }

    private static final class Run {
        final Random random;
        final String name;
        FaultyFiles files = new FaultyFiles();
        Model model = new Model();
        SyncedLog log;

        Run(int seed) {
            random = new Random(seed);
            name = "seed " + seed;
            open();
            log.currentTerm(1);
        }

        void open() {
            log = SyncedLog.open(Logs.options(files).withSalts(random::nextLong), random.nextInt(4000));
        }

        void crashAt(int operation, Unsynced unsynced) {
            files.crashAt(operation, random);
            Model next = model;
            try {
                while (!files.hasCrashed()) {
                    next = model.copy();
                    change(next).accept(log);
                    model = next;
                    if (!files.hasCrashed()) {
                        assertThat(describe()).as(name).isEqualTo(model.describe());
                        assertThat(log.commitIndex()).as(name).isEqualTo(model.commit);
                    }
                }
            } catch (LogIoException e) {
                assertThat(files.hasCrashed()).as(name + ": " + e).isTrue();
            }
            files = files.afterPowerCut(unsynced, random);
            open();
            if (describe().equals(next.describe())) {
                model = next;
            }
            assertThat(describe()).as(name).isEqualTo(model.describe());
            assertThat(log.commitIndex())
                    .as(name)
                    .isBetween(log.firstAppended() > 1 ? log.firstAppended() : 0, model.commit);
            model.commit = log.commitIndex();
        }

        List<String> describe() {
            List<String> lines = Logs.contents(log);
            log.forEach((entry, index) -> assertThat(log.termAt(index)).as(name).isEqualTo(entry.term()));
            lines.add("term " + log.currentTerm() + " vote " + (log.votedForId() == null ? "" : log.votedForId())
                    + " last " + log.lastAppended() + " size " + log.size());
            return lines;
        }

        /** Applies a random operation to the model, and returns the same operation for the log. */
        Consumer<SyncedLog> change(Model next) {
            long uncommitted = random.nextLong(next.commit + 1, next.last() + 2);
            switch (random.nextInt(14)) {
                case 0 -> {
                    next.raiseTerm();
                    return log -> log.currentTerm(next.term);
                }
                case 1 -> {
                    next.vote = next.vote.isEmpty() ? "n" + random.nextInt(3) : next.vote;
                    return log -> log.votedFor(Logs.address(next.vote));
                }
                case 2 -> {
                    next.entries.tailMap(uncommitted).clear();
                    return log -> log.deleteAllEntriesStartingFrom(uncommitted);
                }
                case 3 -> {
                    next.raiseTerm();
                    return append(next, uncommitted, next.term);
                }
                case 4, 5 -> {
                    next.commit = uncommitted - 1;
                    return log -> log.commitIndex(next.commit);
                }
                case 6 -> {
                    long index = random.nextLong(Math.max(0, next.commit - 5), next.last() + 2);
                    long first = Math.min(index, next.commit);
                    next.entries.headMap(first).clear();
                    next.entries.computeIfPresent(first, (key, entry) -> Logs.entry(entry.term(), ""));
                    return log -> log.truncate(index);
                }
                case 7 -> {
                    return reinitialize(next, uncommitted + random.nextInt(3));
                }
                case 8 -> {
                    return log -> {
                        log.nodeLog().shrink();
                        log.maintain();
                    };
                }
                default -> {
                    return append(next, next.last() + 1, termFrom(next, next.last()));
                }
            }
        }

        /** Returns a term that an entry after {@code index} may have. */
        long termFrom(Model next, long index) {
            return random.nextLong(Math.max(1, next.termAt(index)), next.term + 1);
        }

        Consumer<SyncedLog> reinitialize(Model next, long index) {
            boolean matches = index <= next.last() && random.nextBoolean();
            LogEntry entry = entry(matches ? next.termAt(index) : termFrom(next, next.commit));
            next.entries.clear();
            next.entries.put(index, Logs.entry(entry.term(), ""));
            next.commit = index;
            return log -> log.reinitializeTo(index, entry);
        }

        Consumer<SyncedLog> append(Model next, long index, long term) {
            next.entries.tailMap(index).clear();
            LogEntries entries = new LogEntries();
            long from = next.entries.isEmpty() ? index : random.nextLong(next.entries.firstKey(), index + 1);
            for (int i = random.nextInt(3); i >= 0; i--) {
                next.entries.put(index + i, entry(term));
            }
            next.entries.tailMap(from).values().forEach(entries::add);
            return log -> log.append(from, entries);
        }

        LogEntry entry(long term) {
            return Logs.entry(term, Integer.toString(random.nextInt(1000)).repeat(random.nextInt(200)))
                    .internal(random.nextInt(8) == 0);
        }
    }
}
