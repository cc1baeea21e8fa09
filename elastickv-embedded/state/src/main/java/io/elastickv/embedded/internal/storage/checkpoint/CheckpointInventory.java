package io.elastickv.embedded.internal.storage.checkpoint;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.files.NodeFiles.NodeFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the checkpoints in a directory, the data files that each checkpoint needs, and the files that are known to be
 * intact.
 *
 * <p>This class is thread-safe. Checkpoints are published and deleted under this object's lock. The contents of data
 * files are read and written without the lock.
 */
final class CheckpointInventory {

    private static final Logger LOG = LoggerFactory.getLogger(CheckpointInventory.class);

    final NodeFiles files;
    final Path directory;
    final int groupId;

    /** The checkpoints in which no damage has been found, by log index. */
    private final TreeMap<Long, CheckpointManifest> manifests = new TreeMap<>();
    /** The log indexes of damaged checkpoints. A damaged checkpoint is kept until a newer intact checkpoint exists. */
    private final TreeSet<Long> damagedManifests = new TreeSet<>();

    private final List<String> damage = new ArrayList<>();
    /** Maps the name of each data file on disk to the file's number. */
    private final Map<String, Long> dataFiles = new HashMap<>();
    /** The names of the data files that are being written or received. */
    private final Set<String> unfinished = new HashSet<>();
    /**
     * The numbers of the data files that a new checkpoint may reuse. A file qualifies if this process wrote the file
     * from the replica's state, or loaded the replica's state from the file.
     *
     * <p>A file that was merely downloaded from another replica must not be reused, even if it is intact. Data files
     * include the recent changes that are stored for watches, and each replica packs those changes into entries in its
     * own way (ADR 0030). A checkpoint that combined the files of two replicas could therefore be inconsistent.
     */
    private final Set<Long> trusted = ConcurrentHashMap.newKeySet();

    private record HoldCount(CheckpointManifest manifest, int count) {}

    /**
     * The checkpoints whose files must not be deleted. Each checkpoint has its own sessions file, so the number of that
     * file serves as the map key.
     */
    private final Map<Long, HoldCount> holds = new HashMap<>();

    private volatile @Nullable CheckpointManifest lastTrusted;
    private long lastNumber;
    private boolean writing;

    CheckpointInventory(NodeFiles files, Path directory, int groupId) {
        this.files = files;
        this.directory = directory;
        this.groupId = groupId;
    }

    synchronized void open() throws IOException {
        ensureDirectory();
        List<String> names = new ArrayList<>(files.list(directory));
        names.sort(Comparator.naturalOrder());
        boolean removed = false;
        for (String name : names) {
            if (name.endsWith(CheckpointFormat.TEMPORARY_SUFFIX)) {
                files.delete(directory.resolve(name));
                removed = true;
            } else if (name.endsWith(CheckpointFormat.MANIFEST_SUFFIX)) {
                openManifest(name);
            } else if (isDataFile(ownerOf(name))) {
                dataFiles.put(ownerOf(name), numberOf(name));
                lastNumber = Math.max(lastNumber, numberOf(name));
            } else {
                LOG.warn("ignoring {} because it is not a checkpoint file", directory.resolve(name));
            }
        }
        List<CheckpointManifest> all = new ArrayList<>(manifests.values());
        for (CheckpointManifest manifest : all) {
            checkFiles(manifest);
        }
        // If a manifest is damaged, keep all files for an operator to inspect. One of the manifest's data files may be
        // the last copy of some data.
        if (damagedManifests.isEmpty()) {
            removed |= deleteUnneeded();
        }
        if (removed) {
            files.forceDirectory(directory);
        }
    }

    /**
     * Creates the checkpoint directory if it is missing, and syncs the parent directories. Without that sync, a crash
     * could lose the whole checkpoint directory, including files that were synced.
     */
    synchronized void ensureDirectory() throws IOException {
        if (files.exists(directory)) {
            return;
        }
        files.createDirectories(directory);
        Path parent = directory.getParent();
        for (int i = 0; i < 2 && parent != null; i++) {
            files.forceDirectory(parent);
            parent = parent.getParent();
        }
    }

    private void openManifest(String name) throws IOException {
        Path path = directory.resolve(name);
        Long index = hex(name, CheckpointFormat.MANIFEST_SUFFIX);
        if (index == null) {
            LOG.warn("ignoring {} because it is not a checkpoint file", path);
            return;
        }
        try {
            CheckpointManifest manifest = CheckpointManifest.decode(readManifest(path));
            if (manifest.index() != index || manifest.group() != groupId) {
                throw new MalformedCheckpointException(
                        0,
                        "the file contains the wrong manifest: index " + manifest.index() + " of "
                                + GroupName.of(manifest.group()));
            }
            for (CheckpointFile file : manifest.files()) {
                lastNumber = Math.max(lastNumber, file.number());
            }
            manifests.put(index, manifest);
        } catch (MalformedCheckpointException e) {
            if (e.isNewer()) {
                throw new IOException("checkpoint file " + path + ": " + e.getMessage()
                        + "; start the node with the library version that wrote the file, or with a later version");
            }
            damagedManifests.add(index);
            addDamage("checkpoint file " + path + ", offset " + e.offset() + ": " + e.getMessage());
        }
    }

    private byte[] readManifest(Path path) throws IOException {
        try (NodeFile file = files.openForReading(path)) {
            long size = file.size();
            if (size > CheckpointManifest.MAX_BYTES) {
                throw new MalformedCheckpointException(0, "the manifest is too large (" + size + " bytes)");
            }
            ByteBuffer bytes = ByteBuffer.allocate((int) size);
            while (bytes.hasRemaining()) {
                if (file.read(bytes, bytes.position()) < 0) {
                    throw new MalformedCheckpointException(bytes.position(), "the file is truncated");
                }
            }
            return bytes.array();
        }
    }

    private void checkFiles(CheckpointManifest manifest) throws IOException {
        for (CheckpointFile file : manifest.files()) {
            Path path = directory.resolve(file.name());
            String problem;
            long offset = 0;
            try (NodeFile opened = files.openForReading(path)) {
                long size = opened.size();
                if (size == file.length()) {
                    continue;
                }
                offset = Math.min(size, file.length());
                problem = "the file has " + size + " bytes, but the manifest lists " + file.length();
            } catch (NoSuchFileException e) {
                problem = "the file is missing";
            }
            exclude(manifest);
            addDamage("checkpoint file " + path + ", offset " + offset + ": " + problem);
            return;
        }
    }

    private void exclude(CheckpointManifest manifest) {
        manifests.remove(manifest.index());
        damagedManifests.add(manifest.index());
    }

    private void addDamage(String problem) {
        if (!damage.contains(problem)) {
            damage.add(problem);
            LOG.warn("{}", problem);
        }
    }

    synchronized List<CheckpointManifest> manifests() {
        return List.copyOf(manifests.descendingMap().values());
    }

    synchronized List<String> damaged() {
        return List.copyOf(damage);
    }

    /** Marks every checkpoint that refers to {@code file} as damaged. */
    synchronized void reportDamage(CheckpointFile file, CheckpointDamagedException problem) {
        trusted.remove(file.number());
        for (CheckpointManifest manifest : List.copyOf(manifests.values())) {
            if (manifest.files().stream().anyMatch(other -> other.number() == file.number())) {
                exclude(manifest);
            }
        }
        addDamage(String.valueOf(problem.getMessage()));
    }

    /** Lets later checkpoints reuse the files of a checkpoint. Takes no lock, so an event loop may call it. */
    void trust(CheckpointManifest manifest) {
        manifest.files().forEach(file -> trusted.add(file.number()));
        lastTrusted = manifest;
    }

    @Nullable
    CheckpointManifest lastTrusted() {
        return lastTrusted;
    }

    /** Registers the start of a checkpoint write. Returns the newest existing checkpoint, or null if there is none. */
    synchronized @Nullable CheckpointManifest beginWrite(long index) {
        if (writing) {
            throw new IllegalStateException(directory + ": another checkpoint is already being written");
        }
        CheckpointManifest newest =
                manifests.isEmpty() ? null : manifests.lastEntry().getValue();
        if (newest != null && newest.index() > index) {
            throw new IllegalStateException(directory + ": cannot write a checkpoint at index " + index
                    + " because a newer checkpoint exists at index " + newest.index());
        }
        writing = true;
        return newest;
    }

    synchronized void endWrite() {
        writing = false;
    }

    synchronized boolean isTrusted(CheckpointFile file) {
        return trusted.contains(file.number());
    }

    /** Returns a file number that no existing file has and that this process has not used before. */
    synchronized long newNumber() {
        return ++lastNumber;
    }

    /** Registers a data file that is about to be created, so that a cleanup does not delete the file. */
    synchronized void addUnfinished(String name, long number) {
        unfinished.add(name);
        dataFiles.put(name, number);
    }

    /** Deletes an unfinished data file after its write or transfer was aborted. */
    synchronized void discard(String name) {
        if (!unfinished.remove(name)) {
            return; // A manifest may refer to the file.
        }
        if (deleteQuietly(directory.resolve(name))) {
            dataFiles.remove(name);
        }
    }

    /**
     * Writes the manifest to disk, which completes the checkpoint. The caller must have synced the contents of the data
     * files.
     *
     * @return {@code manifest}, or the existing checkpoint if the directory already has a checkpoint at the same index
     */
    synchronized CheckpointManifest publish(CheckpointManifest manifest) throws IOException {
        CheckpointManifest existing = manifests.get(manifest.index());
        return existing != null ? existing : publishOrReplace(manifest);
    }

    /** Like {@link #publish}, but atomically replaces an existing checkpoint at the same index. */
    synchronized CheckpointManifest publishOrReplace(CheckpointManifest manifest) throws IOException {
        Path temporary = directory.resolve(String.format("%016x", newNumber()) + CheckpointFormat.TEMPORARY_SUFFIX);
        byte[] bytes = manifest.encode();
        try {
            try (NodeFile file = files.openForWriting(temporary)) {
                ByteBuffer rest = ByteBuffer.wrap(bytes);
                while (rest.hasRemaining()) {
                    file.write(rest, rest.position());
                }
                file.force(true);
            }
            // Sync the directory entries of the data files first, so that a crash cannot leave a manifest without its
            // files.
            files.forceDirectory(directory);
            files.move(temporary, directory.resolve(manifest.name()));
        } catch (IOException e) {
            deleteQuietly(temporary);
            throw e;
        }
        // The manifest now has its final name, so a restart may find the manifest even if the sync below fails. The
        // manifest's data files must therefore no longer be deleted as unfinished.
        damagedManifests.remove(manifest.index());
        for (CheckpointFile file : manifest.files()) {
            unfinished.remove(file.name());
        }
        manifests.put(manifest.index(), manifest);
        try {
            files.forceDirectory(directory);
        } catch (IOException e) {
            // This checkpoint may not be durable, so it must not cause the deletion of older checkpoints or log
            // entries.
            manifests.remove(manifest.index());
            damagedManifests.add(manifest.index());
            throw e;
        }
        return manifest;
    }

    /**
     * Tries to delete a file, and returns false if the deletion failed. {@link #retain} later retries the deletion of
     * data files. The node's next start retries the deletion of both data files and temporary files.
     */
    private boolean deleteQuietly(Path file) {
        try {
            deleteWithAttachment(file);
            return true;
        } catch (IOException e) {
            LOG.debug("could not delete {}; the file stays until a later cleanup", file, e);
            return false;
        }
    }

    /**
     * Protects a checkpoint's files from deletion until {@link #release} is called. Returns false if the checkpoint is
     * not available because it was deleted or is damaged.
     */
    synchronized boolean hold(CheckpointManifest manifest) {
        CheckpointManifest current = manifests.get(manifest.index());
        long id = idOf(manifest);
        if ((current == null || idOf(current) != id) && !holds.containsKey(id)) {
            return false;
        }
        holds.merge(id, new HoldCount(manifest, 1), (held, one) -> new HoldCount(held.manifest(), held.count() + 1));
        return true;
    }

    synchronized void release(CheckpointManifest manifest) {
        holds.computeIfPresent(
                idOf(manifest),
                (id, held) -> held.count() == 1 ? null : new HoldCount(held.manifest(), held.count() - 1));
    }

    private static long idOf(CheckpointManifest manifest) {
        for (CheckpointFile file : manifest.files()) {
            if (file.kind() == CheckpointFile.Kind.SESSIONS) {
                return file.number();
            }
        }
        throw new IllegalArgumentException("the checkpoint has no sessions file");
    }

    /** Deletes the checkpoints before {@code index}, provided that a checkpoint exists at that index. */
    synchronized void deleteBefore(long index) throws IOException {
        if (manifests.containsKey(index) && manifests.firstKey() < index) {
            retain(manifests.tailMap(index).size());
        }
    }

    /** Like {@link #retain}, but also keeps all checkpoints after {@code index}, and does not count them. */
    synchronized void retainUpTo(long index, int count) throws IOException {
        retain(count + manifests.tailMap(index, false).size());
    }

    /** Prevents the next checkpoint from reusing any existing file. */
    synchronized void shareNoFiles() {
        trusted.clear();
    }

    /**
     * Deletes all but the newest {@code count} checkpoints. The method first deletes the manifests and syncs that
     * deletion, and only then deletes the data files. In the opposite order, a crash could leave a manifest without its
     * files, which would look like damage.
     */
    synchronized void retain(int count) throws IOException {
        List<Long> obsolete = new ArrayList<>();
        manifests.descendingKeySet().stream().skip(count).forEach(obsolete::add);
        for (long index : damagedManifests) {
            if (!manifests.isEmpty() && manifests.lastKey() > index) {
                obsolete.add(index);
            }
        }
        for (long index : obsolete) {
            Path path = directory.resolve(CheckpointFormat.manifestName(index));
            if (files.exists(path)) {
                files.delete(path);
            }
            manifests.remove(index);
            damagedManifests.remove(index);
        }
        if (!obsolete.isEmpty()) {
            files.forceDirectory(directory);
        }
        if (damagedManifests.isEmpty() && deleteUnneeded()) {
            files.forceDirectory(directory);
        }
    }

    /** Deletes the data files that no checkpoint needs, and returns whether there were any. */
    private boolean deleteUnneeded() throws IOException {
        Set<String> needed = new HashSet<>(unfinished);
        manifests.values().forEach(manifest -> addNames(manifest, needed));
        holds.values().forEach(held -> addNames(held.manifest(), needed));
        List<String> unneeded = new ArrayList<>(dataFiles.keySet());
        unneeded.removeAll(needed);
        unneeded.sort(Comparator.naturalOrder());
        for (String name : unneeded) {
            deleteWithAttachment(directory.resolve(name));
            trusted.remove(dataFiles.remove(name));
        }
        return !unneeded.isEmpty();
    }

    private static void addNames(CheckpointManifest manifest, Set<String> names) {
        manifest.files().forEach(file -> names.add(file.name()));
    }

    synchronized void delete() throws IOException {
        List<String> names = new ArrayList<>(files.list(directory));
        // Delete the manifests first, because a manifest without its files would look damaged after a crash.
        names.sort(Comparator.comparing((String name) -> !name.endsWith(CheckpointFormat.MANIFEST_SUFFIX))
                .thenComparing(Comparator.naturalOrder()));
        boolean manifestsDeleted = false;
        for (String name : names) {
            if (!manifestsDeleted && !name.endsWith(CheckpointFormat.MANIFEST_SUFFIX)) {
                manifestsDeleted = true;
                files.forceDirectory(directory);
            }
            deleteWithAttachment(directory.resolve(ownerOf(name)));
        }
        manifests.clear();
        damagedManifests.clear();
        dataFiles.clear();
        files.delete(directory);
        Path parent = directory.getParent();
        if (parent != null) {
            files.forceDirectory(parent);
        }
    }

    private void deleteWithAttachment(Path file) throws IOException {
        Path attachment = CheckpointFile.attachmentOf(file);
        if (file.toString().endsWith(CheckpointFile.Kind.DATABASE.suffix) && files.exists(attachment)) {
            for (String name : files.list(attachment)) {
                files.delete(attachment.resolve(name));
            }
            files.delete(attachment);
        }
        if (files.exists(file)) {
            files.delete(file);
        }
    }

    /** Returns the name of the data file to which an attachment belongs. Any other name is returned unchanged. */
    private static String ownerOf(String name) {
        return name.endsWith(CheckpointFile.Kind.DATABASE.suffix + CheckpointFormat.ATTACHMENT_SUFFIX)
                ? name.substring(0, name.length() - CheckpointFormat.ATTACHMENT_SUFFIX.length())
                : name;
    }

    private static boolean isDataFile(String name) {
        for (CheckpointFile.Kind kind : CheckpointFile.Kind.values()) {
            if (name.endsWith(kind.suffix) && hex(name, kind.suffix) != null) {
                return true;
            }
        }
        return false;
    }

    private static long numberOf(String name) {
        return Long.parseLong(name.substring(0, name.indexOf('.')), 16);
    }

    private static @Nullable Long hex(String name, String suffix) {
        String digits = name.substring(0, name.length() - suffix.length());
        if (!digits.matches("[0-7][0-9a-f]{15}")) {
            return null;
        }
        return Long.parseLong(digits, 16);
    }
}
