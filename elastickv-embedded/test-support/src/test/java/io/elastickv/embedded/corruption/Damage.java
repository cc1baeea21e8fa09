package io.elastickv.embedded.corruption;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** A corruption of one file that can be undone. */
public final class Damage {

    /** The kind of corruption. */
    public enum Kind {
        /** One byte of a region is changed. */
        FLIP,
        /** The file is truncated within a region. */
        CUT,
        /** The file is deleted. */
        MISSING
    }

    private final FileRegion region;
    private final Kind kind;
    private final long offset;
    private final byte[] before;
    private final byte @Nullable [] after;

    private Damage(FileRegion region, Kind kind, long offset, byte[] before, byte @Nullable [] after) {
        this.region = region;
        this.kind = kind;
        this.offset = offset;
        this.before = before;
        this.after = after;
    }

    /** Corrupts the file at a random position in {@code region}. */
    public static Damage inflict(FileRegion region, Kind kind, RandomGenerator random) throws IOException {
        byte[] before = Files.readAllBytes(region.file());
        long offset = region.offset() + (region.length() == 0 ? 0 : random.nextLong(region.length()));
        switch (kind) {
            case FLIP -> {
                byte flipped = (byte) (before[(int) offset] ^ (1 + random.nextInt(255)));
                try (FileChannel out = FileChannel.open(region.file(), StandardOpenOption.WRITE)) {
                    out.write(ByteBuffer.wrap(new byte[] {flipped}), offset);
                }
            }
            case CUT -> {
                try (FileChannel out = FileChannel.open(region.file(), StandardOpenOption.WRITE)) {
                    out.truncate(offset);
                }
            }
            case MISSING -> Files.delete(region.file());
        }
        byte[] after = kind == Kind.MISSING ? null : Files.readAllBytes(region.file());
        return new Damage(region, kind, offset, before, after);
    }

    /** Restores the original file. */
    public void undo() throws IOException {
        Files.write(region.file(), before);
    }

    /**
     * Repairs the damaged file if it belongs to a checkpoint and is still damaged. A node leaves a damaged checkpoint
     * file on disk until the checkpoint is replaced. Without this repair, the next test run would have two damaged
     * files instead of exactly one. The node must be stopped.
     */
    public void undoInCheckpoint() throws IOException {
        boolean checkpoint = region.kind().contains("checkpoint");
        byte[] now = Files.exists(region.file()) ? Files.readAllBytes(region.file()) : null;
        if (checkpoint && Files.exists(region.file().getParent()) && Arrays.equals(now, after)) {
            undo();
        }
    }

    /** Returns the kind of corruption. */
    public Kind kind() {
        return kind;
    }

    /** Returns the corrupted region. */
    public FileRegion region() {
        return region;
    }

    /** Returns the corrupted file. */
    public Path file() {
        return region.file();
    }

    @Override
    public String toString() {
        return kind + " at " + offset + " in " + region.name() + ", "
                + region.file().getFileName();
    }
}
