package io.elastickv.embedded.internal.storage.checkpoint;

import io.elastickv.embedded.internal.files.NodeFiles.NodeFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A checkpoint whose files are generated while they are read, and so need no disk space. A first pass computes the
 * lengths and checksums for the manifest. Reading is efficient if the chunks are read in about their order. Not
 * thread-safe.
 */
public final class StreamedCheckpoint {
    /** This many bytes before the last chunk stay available, because requests may overtake each other. */
    private static final int KEPT_BYTES = 2 << 20;

    private final Supplier<CheckpointSource> sources;
    private final CheckpointManifest manifest;
    private final byte[] buffer = new byte[CheckpointOutput.BUFFER_BYTES];
    private @Nullable Generator current;

    /**
     * Reads the whole state once.
     *
     * @param like the checkpoint from which the state was loaded
     * @param sources opens a new view of the state, which must not change. Earlier views are no longer used.
     */
    public StreamedCheckpoint(CheckpointManifest like, Supplier<CheckpointSource> sources) throws IOException {
        this.sources = sources;
        CheckpointSource source = sources.get();
        List<CheckpointFile> files = new ArrayList<>();
        for (CheckpointSource.Part part : source.parts()) {
            Generator generator = new Generator(like, files.size(), part);
            generator.advance(Long.MAX_VALUE, Long.MAX_VALUE);
            files.add(generator.out.describe(part, files.size() + 1L));
        }
        this.manifest = like.withFiles(files, source.sessionsVersion());
    }

    public CheckpointManifest manifest() {
        return manifest;
    }

    /** Works like {@link CheckpointDirectory#readChunk}, but may return fewer bytes before the end of the file. */
    public int readChunk(int file, long offset, ByteBuffer into) throws IOException {
        if (offset < 0 || offset >= manifest.files().get(file).length()) {
            return -1;
        }
        Generator generator = current;
        if (generator == null || generator.file != file || generator.blocks.floorKey(offset) == null) {
            generator = new Generator(manifest, file, sources.get().parts().get(file));
        }
        current = null; // A generator that has failed cannot continue.
        generator.advance(offset - KEPT_BYTES, offset + 1);
        current = generator;
        return generator.read(into, offset);
    }

    /** One file, of which only the latest blocks are kept. */
    private final class Generator implements NodeFile {
        final NavigableMap<Long, byte[]> blocks = new TreeMap<>();
        final int file;
        final CheckpointOutput out;
        private final CheckpointSource.Part part;
        private long size;
        private boolean complete;

        Generator(CheckpointManifest like, int file, CheckpointSource.Part part) throws IOException {
            this.file = file;
            this.part = part;
            this.out = new CheckpointOutput(this, buffer, like.group(), like.index(), part);
        }

        void advance(long keepFrom, long end) throws IOException {
            while (size < end && !complete) {
                complete = !part.step(out);
                if (complete) {
                    out.finish();
                }
                blocks.headMap(keepFrom).clear();
            }
        }

        @Override
        public int read(ByteBuffer target, long position) {
            Map.Entry<Long, byte[]> block = blocks.floorEntry(position);
            if (block == null || position >= size) {
                return -1;
            }
            int from = (int) (position - block.getKey());
            int length = Math.min(target.remaining(), block.getValue().length - from);
            target.put(block.getValue(), from, length);
            return length;
        }

        @Override
        public int write(ByteBuffer source, long position) {
            byte[] block = new byte[source.remaining()];
            source.get(block);
            blocks.put(position, block);
            size = position + block.length;
            return block.length;
        }

        @Override
        public long size() {
            return size;
        }

        @Override
        public void force(boolean metadata) {}

        @Override
        public void close() {}
    }
}
