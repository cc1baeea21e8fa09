package io.elastickv.embedded.internal.storage.checkpoint;

import io.elastickv.embedded.internal.files.NodeFiles.NodeFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes a checkpoint in small steps, so that the caller can do other work between the steps. This class is not
 * thread-safe.
 */
public final class CheckpointWrite {

    private final CheckpointInventory inventory;
    private final CheckpointSource source;
    private final long term;
    private final byte[] configuration;

    private final byte[] buffer = new byte[CheckpointOutput.BUFFER_BYTES];
    private final List<CheckpointFile> completedFiles = new ArrayList<>();
    /** The names of the data files that this write has created. */
    private final List<String> createdFileNames = new ArrayList<>();
    /** The parts that remain to be written, in reverse order, or null before the first step. */
    private @Nullable List<CheckpointSource.Part> remainingParts;

    private @Nullable NodeFile file;
    private @Nullable CheckpointOutput output;
    private long number;
    private @Nullable CheckpointManifest manifest;

    /**
     * Whether the new checkpoint replaces a checkpoint of the same state. A replica does that after a change of its
     * storage, and to release the files that its database has compacted.
     */
    private boolean replaces;

    private boolean started;
    private boolean ended;

    CheckpointWrite(CheckpointInventory inventory, CheckpointSource source, long term, byte[] configuration) {

        this.inventory = inventory;
        this.source = source;
        this.term = term;
        this.configuration = configuration;
    }

    /**
     * Performs the next step, which does a bounded amount of work.
     *
     * @return whether more steps remain
     * @throws CaptureFailedException if the capture has failed; the caller can try again later with a new capture
     * @throws IllegalStateException if another write is in progress, or if a newer checkpoint exists
     */
    public boolean step() throws IOException {
        if (ended) {
            throw new IllegalStateException("the checkpoint write has already ended");
        }
        String failure = source.failure();
        if (failure != null) {
            throw new CaptureFailedException("a checkpoint was abandoned: " + failure);
        }
        List<CheckpointSource.Part> parts = remainingParts;
        if (parts == null) {
            return begin();
        }
        if (parts.isEmpty()) {
            publish();
            return false;
        }
        CheckpointSource.Part part = parts.get(parts.size() - 1);
        CheckpointOutput out = output;
        if (out == null) {
            open(part);
        } else if (part.step(out)) {
            out.syncIfDue();
        } else {
            finish(part, out);
            parts.remove(parts.size() - 1);
        }
        return true;
    }

    /**
     * Determines which parts of the captured state must be written to new files. If a part has not changed, the method
     * reuses the previous checkpoint's file and releases the part immediately. Returns false if a checkpoint already
     * exists for the log index of the captured state.
     */
    private boolean begin() throws IOException {
        inventory.ensureDirectory();
        CheckpointManifest newest = inventory.beginWrite(source.index());
        started = true;
        boolean involvesDatabase = (newest != null && newest.hasDatabase())
                || source.parts().stream().anyMatch(part -> part.kind() == CheckpointFile.Kind.DATABASE);
        replaces = involvesDatabase && newest != null && newest.index() == source.index();
        if (!replaces && newest != null && newest.index() == source.index()) {
            source.parts().forEach(CheckpointSource.Part::release);
            manifest = newest;
            return false;
        }
        List<CheckpointSource.Part> changed = new ArrayList<>();
        for (CheckpointSource.Part part : source.parts()) {
            CheckpointFile reusable = newest == null || involvesDatabase ? null : findReusableFile(newest, part);
            if (reusable == null) {
                changed.add(0, part); // step() takes the parts from the end of the list.
            } else {
                part.release();
                completedFiles.add(reusable);
            }
        }
        remainingParts = changed;
        return true;
    }

    private @Nullable CheckpointFile findReusableFile(CheckpointManifest newest, CheckpointSource.Part part) {
        for (CheckpointFile candidate : newest.files()) {
            if (candidate.kind() == part.kind()
                    && candidate.slots().equals(part.slots())
                    && candidate.lastChange() == part.lastChange()
                    && candidate.keys() == part.keys()
                    && inventory.isTrusted(candidate)) {
                return candidate;
            }
        }
        return null;
    }

    private void open(CheckpointSource.Part part) throws IOException {
        number = inventory.newNumber();
        String name = CheckpointFile.name(part.kind(), number);
        inventory.addUnfinished(name, number);
        createdFileNames.add(name);
        part.attach(CheckpointFile.attachmentOf(inventory.directory.resolve(name)));
        NodeFile opened = inventory.files.openForWriting(inventory.directory.resolve(name));
        file = opened;
        output = new CheckpointOutput(opened, buffer, inventory.groupId, source.index(), part);
    }

    private void finish(CheckpointSource.Part part, CheckpointOutput out) throws IOException {
        out.finish();
        completedFiles.add(out.describe(part, number));
        output = null;
        closeFile();
    }

    private void publish() throws IOException {
        completedFiles.sort(Comparator.comparing(CheckpointFile::kind, Comparator.reverseOrder())
                .thenComparingInt(written -> written.slots().first()));
        CheckpointManifest complete = new CheckpointManifest(
                inventory.groupId,
                source.index(),
                term,
                configuration,
                source.epoch(),
                source.slots(),
                source.logTimeMillis(),
                source.keys(),
                completedFiles,
                source.versionOffset(),
                source.given(),
                source.sessionsVersion());
        manifest = replaces ? inventory.publishOrReplace(complete) : inventory.publish(complete);
        // A snapshot from another replica may have been stored at the same log index while these files were being
        // written. In that case, inventory.publish() has returned that snapshot's checkpoint, which is used instead.
        // Mark the files as reusable for later checkpoints only if they are the ones written here.
        if (manifest.files().equals(completedFiles)) {
            inventory.trust(manifest);
        }
    }

    /** Returns the manifest of the checkpoint. May be called only after {@link #step} has returned false. */
    public CheckpointManifest manifest() {
        CheckpointManifest written = manifest;
        if (written == null) {
            throw new IllegalStateException("the checkpoint is not complete");
        }
        return written;
    }

    /**
     * Ends the write, and deletes the files that the write has created but not published. This method is idempotent.
     */
    public void abandon() throws IOException {
        if (ended) {
            return;
        }
        ended = true;
        try {
            closeFile();
        } finally {
            createdFileNames.forEach(inventory::discard);
            if (started) {
                inventory.endWrite();
            }
        }
    }

    private void closeFile() throws IOException {
        NodeFile open = file;
        file = null;
        if (open != null) {
            open.close();
        }
    }
}
