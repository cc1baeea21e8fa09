package io.elastickv.embedded.internal.placement.catalog;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.placement.driver.Steps;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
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
 * Crashes this process at a chosen change of the catalog, which is the stored cluster layout. The class wraps the
 * catalog store, and halts the process like SIGKILL directly before or after the chosen revision is written. This class
 * is thread-safe.
 */
public final class CrashingCatalogStore implements CatalogStore {

    private static final int EXIT_CODE = 137;
    private static final int ATTEMPTS = 100;

    /**
     * Describes when to crash.
     *
     * @param before true to crash before the revision is written, false to crash afterwards
     * @param revision the catalog revision
     * @param token a file in which the crashing process records the change being written. The file ensures that only
     *     one process crashes: if the file already exists, this process does not crash.
     */
    private record Crash(boolean before, long revision, Path token) {}

    private volatile @Nullable CatalogStore group;
    private volatile @Nullable Crash crash;

    /** Sets the store to which this store delegates. */
    public CatalogStore before(CatalogStore other) {
        group = other;
        return this;
    }

    /** Schedules a crash at the given revision. */
    public void arm(boolean before, long revision, Path token) {
        crash = new Crash(before, revision, token);
    }

    /** Cancels the scheduled crash. */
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
            return; // Another process has already crashed at this revision.
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Runtime.getRuntime().halt(EXIT_CODE);
    }

    /**
     * Describes a change of the catalog (the stored cluster layout). For each affected operation, the text names the
     * kind of operation and either the step reached or the final outcome.
     */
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

    /** Encodes an operation as hexadecimal text for {@link #begin}. */
    public static String text(Operation operation) {
        return HexFormat.of().formatHex(ByteWriter.encode(operation));
    }

    /**
     * Starts an operation as if the placement driver had planned it.
     *
     * @param text the operation, encoded by {@link #text}
     * @return the operation's number
     */
    public long begin(String text) throws CatalogException {
        Operation operation = ByteReader.decode("operation", HexFormat.of().parseHex(text), Operation::read);
        for (int i = 0; ; i++) {
            try {
                CatalogState state = load(CatalogState.EMPTY);
                long now = System.currentTimeMillis();
                CatalogEdit edit = state.edit();
                CatalogOperation.At at = Steps.begin(operation, edit, now);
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
