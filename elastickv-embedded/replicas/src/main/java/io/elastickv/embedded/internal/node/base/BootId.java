package io.elastickv.embedded.internal.node.base;

import io.elastickv.embedded.internal.raft.log.NodeLogOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Identifies the machine by the kernel's boot ID. LXC and systemd-nspawn mount a random ID into each container, which
 * says nothing about the machine. All such containers get the same name, because they may share one machine.
 */
final class BootId {
    static final String MOUNTED = "unknown (mounted boot ID)";

    private BootId() {}

    /** Returns the boot ID, {@link #MOUNTED}, or an empty string if the system has no boot ID. */
    static String read() {
        return isMounted(Path.of("/proc/sys/kernel/random/boot_id"), Path.of("/proc/self"))
                ? MOUNTED
                : NodeLogOptions.readBootId();
    }

    /**
     * Returns whether the file comes from another file system than {@code proc}. A read-only view of the kernel's own
     * files, as Docker mounts it, belongs to the same file system.
     */
    static boolean isMounted(Path file, Path proc) {
        try {
            return !Files.getAttribute(file, "unix:dev").equals(Files.getAttribute(proc, "unix:dev"));
        } catch (IOException | UnsupportedOperationException | IllegalArgumentException | SecurityException e) {
            return false;
        }
    }
}
