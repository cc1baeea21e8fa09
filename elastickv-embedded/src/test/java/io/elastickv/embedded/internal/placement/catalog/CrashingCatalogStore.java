package io.elastickv.embedded.internal.placement.catalog;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.placement.driver.Steps;
import io.elastickv.embedded.internal.placement.plan.Operation;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Stands between the driver and the catalog's group, and ends this process, as SIGKILL would, right before or right
 * after a certain revision of the catalog is written down. Thread-safe.
 */
public final class CrashingCatalogStore implements CatalogStore {

    private static final int EXIT_CODE = 137;
    private static final int ATTEMPTS = 100;

    /**
     * When to end.
     *
     * @param before whether before the revision is written, not after
     * @param revision which
     * @param token a file that says what was being written down; if it is there already, somebody has crashed over it
     *     and nobody does again
     */
    private record Crash(boolean before, long revision, Path token) {}

    private volatile @Nullable CatalogStore group;
    private volatile @Nullable Crash crash;

    /** Stands before this one from now on. */
    public CatalogStore before(CatalogStore other) {
        group = other;
        return this;
    }

    /** Ends the process over a revision. */
    public void arm(boolean before, long revision, Path token) {
        crash = new Crash(before, revision, token);
    }

    /** Lets it live. */
    public void disarm() {
        crash = null;
    }

    private CatalogStore group() {
        CatalogStore present = group;
        if (present == null) {
            throw new IllegalStateException("there is no group yet");
        }
        return present;
    }

    @Override
    public CatalogState load(CatalogState known) throws CatalogException {
        return group().load(known);
    }

    @Override
    public CatalogState commit(CatalogState known, CatalogDelta delta) throws CatalogException {
        Crash due = crash;
        if (due == null || due.revision != delta.to()) {
            return group().commit(known, delta);
        }
        if (due.before) {
            die(due, known, delta);
        }
        boolean mayBeWritten = false;
        try {
            CatalogState next = group().commit(known, delta);
            mayBeWritten = true;
            return next;
        } catch (CatalogException e) {
            mayBeWritten = e.kind() == CatalogException.Kind.UNKNOWN;
            throw e;
        } finally {
            if (mayBeWritten) {
                die(due, known, delta);
            }
        }
    }

    private static void die(Crash crash, CatalogState known, CatalogDelta delta) {
        try {
            Files.writeString(crash.token, describe(known, known.apply(delta)), StandardOpenOption.CREATE_NEW);
        } catch (FileAlreadyExistsException e) {
            return; // this revision has had its victim
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Runtime.getRuntime().halt(EXIT_CODE);
    }

    /** What a change does: kinds of operations with the steps that they come to, and with how they end. */
    private static String describe(CatalogState before, CatalogState after) {
        List<String> changes = new ArrayList<>();
        after.running().values().stream()
                .filter(operation -> {
                    CatalogOperation was = before.running().get(operation.id());
                    return was == null || was.at().number() != operation.at().number();
                })
                .forEach(operation -> changes.add(name(operation.operation()) + ":"
                        + (before.running().containsKey(operation.id()) ? "" : "BEGIN ")
                        + operation.at().phase()));
        after.past().stream()
                .filter(past -> before.running().containsKey(past.id()))
                .forEach(past -> changes.add(name(past.operation()) + ":" + past.outcome()));
        after.nodes().values().stream()
                .filter(node -> !node.equals(before.nodes().get(node.name())))
                .forEach(node -> changes.add("node:" + node.lifecycle()));
        before.nodes().keySet().stream()
                .filter(node -> !after.nodes().containsKey(node))
                .forEach(node -> changes.add("node:GONE"));
        if (!after.settings().equals(before.settings())) {
            changes.add("settings");
        }
        return changes.isEmpty() ? "other" : String.join(",", changes);
    }

    private static String name(Operation operation) {
        return operation.getClass().getSimpleName();
    }

    /** The bytes of an operation as text, for {@link #begin}. */
    public static String text(Operation operation) {
        return HexFormat.of().formatHex(ByteWriter.encode(operation));
    }

    /**
     * Begins an operation as a driver that has planned it would.
     *
     * @param text see {@link #text}
     * @return its number
     */
    public long begin(String text) throws CatalogException {
        Operation operation = ByteReader.decode("operation", HexFormat.of().parseHex(text), Operation::read);
        for (int i = 0; ; i++) {
            try {
                CatalogState state = load(CatalogState.EMPTY);
                long now = System.currentTimeMillis();
                CatalogEdit edit = state.edit();
                CatalogOperation.At at = Steps.of(operation).begin(operation, edit, now);
                long id = edit.takeOperation();
                edit.put(new CatalogOperation(id, operation, "a test asked for it", "TEST", now, at));
                commit(state, edit.toDelta(now));
                return id;
            } catch (CatalogException e) {
                if (e.kind() == CatalogException.Kind.UNKNOWN || i == ATTEMPTS) {
                    throw e;
                }
            }
        }
    }
}
