package io.elastickv.embedded;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;

/**
 * Runs each member of a {@link ProcessCluster} in a separate memory control group (cgroup), as a container would. The
 * new cgroups are children of this process's cgroup, and are removed on closing. If the cgroups cannot be created, the
 * test is skipped.
 */
public final class MemoryCgroups implements Machines, AutoCloseable {

    private final Map<Integer, Path> groups = new TreeMap<>();
    private final boolean unified;

    /** Creates one group for each limit, in the order of the members. */
    public MemoryCgroups(long... limitBytes) {
        boolean version2 = false;
        try {
            Path parent = ownGroup("memory", "/sys/fs/cgroup/memory");
            version2 = parent == null;
            parent = version2 ? ownGroup("", "/sys/fs/cgroup") : parent;
            if (parent == null) {
                throw new IOException("this process is in no memory control group");
            }
            for (int i = 0; i < limitBytes.length; i++) {
                Path group = Files.createDirectory(parent.resolve(
                        "elastickv-test-" + ProcessHandle.current().pid() + "-" + i));
                groups.put(i, group);
                Files.writeString(
                        group.resolve(version2 ? "memory.max" : "memory.limit_in_bytes"),
                        Long.toString(limitBytes[i]),
                        StandardOpenOption.WRITE);
            }
        } catch (IOException e) {
            close();
            System.out.println("SKIPPED: this process may not create a memory control group: " + e);
            Assumptions.abort("cannot create a memory control group: " + e);
        }
        this.unified = version2;
    }

    private static @Nullable Path ownGroup(String controller, String mount) throws IOException {
        for (String line : Files.readAllLines(Path.of("/proc/self/cgroup"))) {
            String[] fields = line.split(":", 3);
            if (fields[1].equals(controller)) {
                return Path.of(mount, fields[2]);
            }
        }
        return null;
    }

    /** Returns the anonymous memory of a member in bytes, which the kernel cannot reclaim. */
    public long usedBytes(int member) {
        String field = unified ? "anon " : "rss ";
        try {
            return Files.readAllLines(groups.get(member).resolve("memory.stat")).stream()
                    .filter(line -> line.startsWith(field))
                    .mapToLong(line -> Long.parseLong(line.substring(field.length())))
                    .sum();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public String addressOf(int member) {
        return LOOPBACK.addressOf(member);
    }

    @Override
    public String addressOfClient() {
        return LOOPBACK.addressOfClient();
    }

    /**
     * Returns a command prefix that starts a shell. The shell joins the member's cgroup and then replaces itself with
     * the member's JVM. The JVM therefore sees the memory limit from the start.
     */
    @Override
    public List<String> prefixOf(int member) {
        Path processes = groups.get(member).resolve("cgroup.procs");
        return List.of("sh", "-c", "echo $$ > \"$0\" && exec \"$@\"", processes.toString());
    }

    /** Removes the groups. Their processes must have been killed. */
    @Override
    public void close() {
        for (Path group : groups.values()) {
            await().ignoreException(FileSystemException.class).untilAsserted(() -> Files.deleteIfExists(group));
        }
        groups.clear();
    }
}
