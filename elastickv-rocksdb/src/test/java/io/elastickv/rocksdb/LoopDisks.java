package io.elastickv.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Assumptions;

/**
 * Mounts ext4 images that can lose their power. An image contains only what its file system has written to the device,
 * so a copy of the image lacks all data that is still in the page cache. Only root may mount file systems, so for other
 * users the test is skipped with a message.
 */
final class LoopDisks implements AutoCloseable {
    /** Turns off the features with which ext4 makes up for missing syncs. Unmounting detaches the loop device. */
    private static final String OPTIONS = "loop,data=writeback,noauto_da_alloc,commit=600";

    /**
     * Pauses this JVM and copies the images. A thread stops only after its system call, and the kernel may write at any
     * time, so a copy is repeated until it equals its image.
     */
    private static final String CUT = """
        set -e
        trap 'kill -CONT $PPID' EXIT
        kill -STOP $PPID
        while grep -qs '^State:.[RSD]' /proc/$PPID/task/*/status; do sleep 0.01; done
        touch power-off
        for image in *.image; do
            until cmp -s $image $image.cut; do cp --sparse=always $image $image.cut; done
        done
        """;

    private final Path directory;
    private final List<String> mounted = new ArrayList<>();
    private final Thread onExit = new Thread(this::unmountAll, "unmount-loop-disks");

    LoopDisks(Path directory) {
        this.directory = directory;
        Runtime.getRuntime().addShutdownHook(onExit);
    }

    /** Creates a subdirectory and mounts a new file system there. */
    void add(String name) throws IOException {
        Files.createDirectory(directory.resolve(name));
        try {
            run("mkfs.ext4", "-q", "-b", "4096", "-E", "lazy_itable_init=0", name + ".image", "192M");
            mount(name);
        } catch (UncheckedIOException | IllegalStateException e) {
            System.out.println("SKIPPED: a power cut needs to mount an ext4 image, which failed: " + e.getMessage());
            Assumptions.abort("cannot mount an ext4 image: " + e.getMessage());
        }
        Files.delete(directory.resolve(name).resolve("lost+found"));
    }

    private synchronized void mount(String name) {
        run("mount", "-t", "ext4", "-o", OPTIONS, name + ".image", name);
        mounted.add(name);
    }

    /** Cuts the power of all disks. The disks remain usable, but {@link #restorePower} discards all later writes. */
    void cutPower() {
        run("sh", "-c", CUT);
    }

    /** Returns whether the power has not been cut yet. Any thread may call this method. */
    boolean hasPower() {
        return !Files.exists(directory.resolve("power-off"));
    }

    /** Mounts the disks as the power cut has left them. */
    void restorePower() throws IOException {
        List<String> names = List.copyOf(mounted);
        unmountAll();
        for (String name : names) {
            Files.move(
                    directory.resolve(name + ".image.cut"),
                    directory.resolve(name + ".image"),
                    StandardCopyOption.REPLACE_EXISTING);
            mount(name);
        }
        Files.delete(directory.resolve("power-off"));
    }

    private void run(String... command) {
        try {
            Process process = new ProcessBuilder(command)
                    .directory(directory.toFile())
                    .redirectErrorStream(true)
                    .start();
            String output = new String(process.getInputStream().readAllBytes(), UTF_8);
            if (process.onExit().join().exitValue() != 0) {
                throw new IllegalStateException(String.join(" ", command) + ": " + output.strip());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Unmounts the disks. The device of a disk with open files is detached when those files are closed. */
    private synchronized void unmountAll() {
        mounted.forEach(name -> run("umount", "--lazy", directory.resolve(name).toString()));
        mounted.clear();
    }

    @Override
    public void close() {
        unmountAll();
        Runtime.getRuntime().removeShutdownHook(onExit);
    }
}
