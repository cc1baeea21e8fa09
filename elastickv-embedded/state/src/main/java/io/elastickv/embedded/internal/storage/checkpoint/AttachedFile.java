package io.elastickv.embedded.internal.storage.checkpoint;

import java.nio.file.Path;
import java.util.regex.Pattern;

/**
 * A file of a checkpoint's database. In a transfer, the positions of these files follow those of the manifest's files.
 *
 * @param owner the position of the database's data file in {@link CheckpointManifest#files}
 */
public record AttachedFile(int owner, String name, long length) {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9.-]{0,63}");

    /** Rejects a name that could lead out of the database's directory. */
    public AttachedFile {
        if (owner < 0 || length < 0 || !isValidName(name)) {
            throw new IllegalArgumentException("the description of a database's file is invalid");
        }
    }

    static boolean isValidName(String name) {
        return NAME.matcher(name).matches();
    }

    Path pathIn(Path directory, CheckpointManifest manifest) {
        return CheckpointFile.attachmentOf(
                        directory.resolve(manifest.files().get(owner).name()))
                .resolve(name);
    }
}
