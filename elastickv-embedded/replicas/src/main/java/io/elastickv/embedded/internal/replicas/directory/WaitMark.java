package io.elastickv.embedded.internal.replicas.directory;

import io.elastickv.embedded.internal.common.WaitMode;
import java.io.IOException;
import java.nio.file.Path;

/**
 * The file that records when the replicas of a data directory have promised to wait for the meeting place. A successor
 * relies on that promise, so a restart with a weaker setting must keep it.
 */
public final class WaitMark {
    static final String FILE = "waits";
    private static final String KIND = "elastickv-waits";

    private WaitMark() {}

    /** Returns the promised mode, which is {@link WaitMode#NEVER} if the directory has no such file. */
    public static WaitMode read(NodeDirectory directory) {
        Path file = directory.path().resolve(FILE);
        try {
            return directory.files().exists(file)
                    ? WaitMode.valueOf(CheckedText.read(
                                    directory.files(), file, KIND, 1, 1, "restore the file, or empty the directory")
                            .get(0))
                    : WaitMode.NEVER;
        } catch (IOException e) {
            throw new IllegalStateException("file " + file + ": cannot be read (" + e + ")", e);
        }
    }

    public static void write(NodeDirectory directory, WaitMode mode) throws IOException {
        CheckedText.replace(directory.files(), directory.path(), FILE, CheckedText.seal(KIND + " 1\n" + mode + "\n"));
    }
}
