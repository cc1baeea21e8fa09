package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static io.elastickv.embedded.internal.simulation.life.Scripts.AFTER;
import static io.elastickv.embedded.internal.simulation.life.Scripts.script;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.lifecycle.disposable.SavedStateReader;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogLimits;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Scripted lives that export the states around a change of the shipping node, where cuts are stored with a delay. */
interface PointInTimeScripts {
    @Test
    default void everySecondHasAStateWhileTheShippingInstancesAreReplaced(@TempDir Path directory) {
        script(life -> {
            life.billsRequests = true;
            life.database.isDistant = true;
            life.logLimits = LogLimits.DEFAULT;
            life.leaseReads = false;
            life.network.removeOutliers(); // A single slow upload delays the next cut.

            life.startSettled(4);
            for (int i = 0; i < 3; i++) {
                Instance shipper = life.all().stream()
                        .filter(one -> TimedFleet.groupsLedBy(one).contains(Catalog.GROUP))
                        .findFirst()
                        .orElseThrow();
                Instance writer = life.pick(
                        life.all().stream().filter(one -> one != shipper).toList());
                keepWriting(life, writer, SECOND);
                Instant from = Instant.ofEpochMilli(writer.wallMillis());
                keepWriting(life, writer, life.between(3 * SECOND, 6 * SECOND));

                // From the second time on, the successor could open the log before the last cuts are stored.
                shipper.databaseDelayNanos = i * SECOND / 10;
                shipper.stop();
                keepWriting(life, writer, 4 * SECOND);

                Instant until = Instant.ofEpochMilli(writer.wallMillis());
                keepWriting(life, writer, 5 * SECOND);
                assertStatePerSecond(life, from, until, directory.resolve("state"));
                life.startSettled(1);
            }
        });
    }

    private static void keepWriting(Life life, Instance writer, long nanos) {
        long endNanos = life.now() + nanos;
        while (life.now() < endNanos) {
            writer.write(AFTER);
            life.pass(SECOND / 20);
        }
    }

    private static void assertStatePerSecond(Life life, Instant from, Instant until, Path file) {
        Instant moment = until;
        while (moment.isAfter(from)) {
            try {
                Instant state = SavedStateReader.export(life.database.new Inspection(), file, moment)
                        .takenAt();
                Files.delete(file);
                assertThat(state).isBetween(moment.minusSeconds(1), moment);
                moment = state.minusMillis(1);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
