package io.elastickv.embedded.internal.simulation;

import io.elastickv.embedded.internal.files.NodeFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * The disk of one node. A power cut may lose any unsynced sector, file length or file name. An operation can fail, or
 * be left half done by a crash.
 *
 * <p>This class exists next to the simpler {@code FaultyFiles} because the simulation needs millions of file
 * operations. To be fast enough, this class copies only the sectors that are about to be overwritten. This class is not
 * thread-safe.
 */
final class SimulatedDisk implements NodeFiles {

    /** The effect of a power cut on unsynced data. */
    enum Unsynced {
        LOST,
        KEPT,
        SOME
    }

    /**
     * A kind of faulty behavior that a planted bug can enable. The fault lies in the disk, or in a layer between the
     * log and the disk.
     */
    enum Misbehavior {
        NONE,
        /** Syncs have no effect. */
        NO_SYNC,
        /** A sync takes effect shortly after it has returned. */
        LATE_SYNC,
        /** A failed operation reports success. */
        ERRORS_SWALLOWED
    }

    private Map<Path, SimulatedFile> names = new LinkedHashMap<>();
    private Map<Path, SimulatedFile> durableNames = new LinkedHashMap<>();
    private Set<Path> directories = new LinkedHashSet<>();
    private Set<Path> durableDirectories = new LinkedHashSet<>();

    private final SplittableRandom random;
    Misbehavior misbehavior = Misbehavior.NONE;
    /** The files whose syncs have returned but not yet taken effect. See {@link Misbehavior#LATE_SYNC}. */
    private final Set<SimulatedFile> late = new LinkedHashSet<>();

    /** The number of modifying operations before the next failure or crash. Negative if none is planned. */
    private int untilFault = -1;

    private boolean faultIsCrash;
    private int readsUntilFault = -1;
    private boolean crashed;
    private boolean full;
    private boolean shortWrites;

    /**
     * The message of the last error injected since {@link #forgetFault()}, or null if there was none. Errors in
     * {@linkplain #isAllocatingSpare optional spare files} do not count.
     */
    @Nullable
    String injectedError;

    long operations;

    /** The number of failed modifying operations, including those in optional spare files. */
    int errors;

    SimulatedDisk(SplittableRandom random) {
        this.random = random;
    }

    // ---- for the simulation

    /** Creates a directory and its parents durably. */
    void makeDirectory(Path directory) {
        for (Path path = directory; path != null; path = path.getParent()) {
            directories.add(path);
            durableDirectories.add(path);
        }
    }

    /** Makes an operation fail after {@code changes} more modifying operations. */
    void failIn(int changes) {
        untilFault = changes;
        faultIsCrash = false;
    }

    void failReadIn(int reads) {
        readsUntilFault = reads;
    }

    /**
     * Crashes in the middle of an operation after about {@code changes} more modifying operations. Every later
     * operation fails.
     */
    void crashIn(int changes) {
        untilFault = changes;
        faultIsCrash = true;
    }

    void setFull(boolean value) {
        full = value;
    }

    void setShortWrites(boolean value) {
        shortWrites = value;
    }

    boolean hasCrashed() {
        return crashed;
    }

    /** Cancels the planned failures and crashes. */
    void disarm() {
        untilFault = -1;
        readsUntilFault = -1;
    }

    void forgetFault() {
        injectedError = null;
        disarm();
    }

    /** Records that the process has died, and cancels a planned crash. Unsynced writes remain in the page cache. */
    void kill() {
        crashed = false;
        if (faultIsCrash) {
            untilFault = -1;
        }
    }

    /** Simulates a power cut and the following reboot. */
    void powerCut(Unsynced unsynced) {
        kill();
        late.clear();
        Set<Path> keptDirectories = new LinkedHashSet<>(durableDirectories);
        Map<Path, SimulatedFile> kept = new LinkedHashMap<>(durableNames);
        if (unsynced == Unsynced.KEPT) {
            keptDirectories = new LinkedHashSet<>(directories);
            kept = new LinkedHashMap<>(names);
        } else if (unsynced == Unsynced.SOME) {
            for (Path directory : directories) {
                if (random.nextBoolean()) {
                    keptDirectories.add(directory);
                }
            }
            for (Map.Entry<Path, SimulatedFile> entry : names.entrySet()) {
                if (random.nextBoolean()) {
                    // A rename is atomic, so the new name replaces the old name.
                    kept.values().removeIf(file -> file == entry.getValue());
                    kept.put(entry.getKey(), entry.getValue());
                }
            }
        }
        Set<Path> reachable = keptDirectories;
        kept.keySet().removeIf(path -> !isReachable(path, reachable));
        keptDirectories.removeIf(path -> !isReachable(path, reachable));
        for (SimulatedFile file : new LinkedHashSet<>(kept.values())) {
            file.powerCut(unsynced, random);
        }
        names = kept;
        durableNames = new LinkedHashMap<>(kept);
        directories = keptDirectories;
        durableDirectories = new LinkedHashSet<>(keptDirectories);
    }

    private static boolean isReachable(Path path, Set<Path> directories) {
        for (Path parent = path.getParent(); parent != null; parent = parent.getParent()) {
            if (!directories.contains(parent)) {
                return false;
            }
        }
        return true;
    }

    /** Erases the disk, and recreates the directories in {@code keep}. */
    void wipe(Path... keep) {
        names.clear();
        durableNames.clear();
        directories.clear();
        durableDirectories.clear();
        late.clear();
        crashed = false;
        full = false;
        forgetFault();
        for (Path directory : keep) {
            makeDirectory(directory);
        }
    }

    /**
     * Permanently flips one bit of a random file. The bit is never in the part of the file that was written last.
     * Recovery could not distinguish damage in that part from a write that a crash left incomplete.
     *
     * @param below the directory that contains the file
     * @return the location of the bit, or null if there is no suitable file
     */
    @Nullable
    String flip(Path below) {
        List<Path> candidates = new ArrayList<>();
        for (Map.Entry<Path, SimulatedFile> entry : names.entrySet()) {
            if (entry.getKey().startsWith(below) && entry.getValue().flippable() > 0) {
                candidates.add(entry.getKey());
            }
        }
        if (candidates.isEmpty()) {
            return null;
        }
        candidates.sort(null);
        Path path = candidates.get(random.nextInt(candidates.size()));
        return path + " at " + file(path).flip(random);
    }

    private SimulatedFile file(Path path) {
        SimulatedFile file = names.get(path);
        if (file == null) {
            throw new IllegalStateException(path + " is missing");
        }
        return file;
    }

    long usedBytes() {
        long sum = 0;
        for (SimulatedFile file : names.values()) {
            sum += file.size();
        }
        return sum;
    }

    Set<Path> files() {
        return names.keySet();
    }

    // ---- NodeFiles

    @Override
    public void createDirectories(Path directory) throws IOException {
        alive();
        for (Path path = directory; path != null; path = path.getParent()) {
            directories.add(path);
        }
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        alive();
        if (!directories.contains(directory)) {
            throw new NoSuchFileException(directory.toString());
        }
        List<String> result = new ArrayList<>();
        for (Path path : names.keySet()) {
            if (directory.equals(path.getParent())) {
                result.add(path.getFileName().toString());
            }
        }
        for (Path path : directories) {
            if (directory.equals(path.getParent())) {
                result.add(path.getFileName().toString());
            }
        }
        return result;
    }

    @Override
    public NodeFile openForWriting(Path path) throws IOException {
        alive();
        SimulatedFile file = names.get(path);
        if (file == null) {
            if (!directories.contains(path.getParent())) {
                throw new NoSuchFileException(path.toString());
            }
            boolean swallowed = change();
            file = new SimulatedFile();
            if (!swallowed) {
                names.put(path, file);
            }
            crashIfDue();
        }
        return new OpenFile(file);
    }

    @Override
    public NodeFile openForReading(Path path) throws IOException {
        alive();
        SimulatedFile file = names.get(path);
        if (file == null) {
            throw new NoSuchFileException(path.toString());
        }
        return new OpenFile(file);
    }

    @Override
    public void delete(Path path) throws IOException {
        alive();
        if (!names.containsKey(path) && !directories.contains(path)) {
            throw new NoSuchFileException(path.toString());
        }
        if (directories.contains(path) && !list(path).isEmpty()) {
            throw new DirectoryNotEmptyException(path.toString());
        }
        if (!change()) {
            names.remove(path);
            directories.remove(path);
        }
        crashIfDue();
    }

    @Override
    public void move(Path path, Path target) throws IOException {
        alive();
        SimulatedFile file = names.get(path);
        if (file == null) {
            throw new NoSuchFileException(path.toString());
        }
        if (!change()) {
            names.remove(path);
            names.put(target, file);
        }
        crashIfDue();
    }

    @Override
    public boolean exists(Path path) throws IOException {
        alive();
        return names.containsKey(path) || directories.contains(path);
    }

    @Override
    public void forceDirectory(Path directory) throws IOException {
        boolean swallowed = change();
        boolean last = crashDue();
        if (misbehavior != Misbehavior.NO_SYNC && !swallowed && (!last || random.nextBoolean())) {
            durableNames.keySet().removeIf(path -> directory.equals(path.getParent()));
            durableDirectories.removeIf(path -> directory.equals(path.getParent()));
            names.forEach((path, file) -> {
                if (directory.equals(path.getParent())) {
                    durableNames.put(path, file);
                }
            });
            for (Path path : directories) {
                if (directory.equals(path.getParent())) {
                    durableDirectories.add(path);
                }
            }
        }
        crashIfDue();
    }

    // ---- faults

    /** Counts a modifying operation. Returns true if the operation must be skipped but reported as successful. */
    private boolean change() throws IOException {
        alive();
        operations++;
        if (untilFault > 0) {
            untilFault--;
        } else if (untilFault == 0 && !faultIsCrash) {
            untilFault = -1;
            return error("injected I/O error");
        }
        return false;
    }

    private boolean error(String message) throws IOException {
        errors++;
        if (!isAllocatingSpare()) {
            injectedError = message;
        }
        if (misbehavior == Misbehavior.ERRORS_SWALLOWED) {
            return true;
        }
        throw new IOException(message);
    }

    /**
     * Returns whether the log is creating an optional spare file, whose errors must not stop the node. The file's name
     * does not show this, because a new segment has the same name while the log writes its header.
     */
    private static boolean isAllocatingSpare() {
        return StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getMethodName().equals("allocateSpare")));
    }

    private boolean crashDue() {
        return untilFault == 0 && faultIsCrash;
    }

    private void crashIfDue() throws IOException {
        if (crashDue()) {
            crashed = true;
            alive();
        }
    }

    private void alive() throws IOException {
        if (crashed) {
            throw new IOException("the process is dead");
        }
    }

    /** Completes the syncs that have already returned. See {@link Misbehavior#LATE_SYNC}. */
    void catchUp() {
        late.forEach(SimulatedFile::force);
        late.clear();
    }

    private final class OpenFile implements NodeFile {

        private final SimulatedFile file;

        OpenFile(SimulatedFile file) {
            this.file = file;
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            alive();
            if (readsUntilFault >= 0 && readsUntilFault-- == 0) {
                injectedError = "injected read error";
                throw new IOException(injectedError);
            }
            return file.read(target, position);
        }

        @Override
        public int write(ByteBuffer source, long position) throws IOException {
            int length = source.remaining();
            if (full && position + length > file.size()) {
                error("No space left on device");
                source.position(source.limit());
                return length;
            }
            boolean swallowed = change();
            if (crashDue()) {
                length = random.nextInt(length + 1);
            } else if (shortWrites && length > 1 && random.nextInt(8) == 0) {
                length = 1 + random.nextInt(length);
            }
            if (swallowed) {
                source.position(source.position() + length);
            } else {
                file.write(source, length, position);
            }
            crashIfDue();
            return length;
        }

        @Override
        public void force(boolean metadata) throws IOException {
            boolean swallowed;
            try {
                swallowed = change();
            } catch (IOException e) {
                // After a failed sync, the kernel marks the unwritten pages as clean. A later sync therefore succeeds
                // without writing those pages (Rebello et al., ATC 2020).
                file.forgetDirty(random);
                throw e;
            }
            if (crashDue()) {
                file.halfForce(random);
            } else if (misbehavior == Misbehavior.LATE_SYNC) {
                late.add(file);
            } else if (misbehavior != Misbehavior.NO_SYNC && !swallowed) {
                file.force();
            }
            crashIfDue();
        }

        @Override
        public long size() throws IOException {
            alive();
            return file.size();
        }

        @Override
        public void close() {}
    }
}
