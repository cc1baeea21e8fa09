package io.elastickv.embedded.internal.simulation.life;

import io.elastickv.embedded.MeetingPlaceWait;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs scripted lives, which have the checks of a random life in addition to their own assertions.
 * {@code -Dsim.scripts} sets the number of seeds per script, and {@code -Dsim.seed} prints the events of one seed.
 */
final class Scripts {
    static final Duration PATIENCE = Duration.ofSeconds(30);
    static final String BEFORE = "before";
    static final String AFTER = "after";

    private Scripts() {}

    /** Runs a script whose instances are disposable, have fixed directories, and are named m1, m2 and so on. */
    static void script(Consumer<Life> script) {
        Long only = Long.getLong("sim.seed");
        long first = only != null ? only : Long.getLong("sim.first", 0);
        for (long seed = first; seed < first + Long.getLong("sim.scripts", 1); seed++) {
            Throwable violation = run(seed, Life.Bug.NONE, script);
            if (violation != null) {
                throw new AssertionError("-Dsim.seed=" + seed + ": " + violation, violation);
            }
        }
    }

    /** Runs one seed of a script, and returns the first violation, or null. */
    static @Nullable Throwable run(long seed, Life.Bug bug, Consumer<Life> script) {
        Life life = new Life(seed, bug, Long.getLong("sim.seed") != null);
        life.founding = Founding.MEETING_PLACE;
        life.shards = 2;
        life.waits = List.of(MeetingPlaceWait.NEVER);
        life.writesBackups = false;
        life.billsRequests = false;
        life.hasTraffic = false;
        life.hasSmallWriteAheadLog = false;
        life.acceptsLoss = false;
        life.generatesSecret = false;
        life.namesMachines = true;
        life.fixesDirectories = true;
        life.maxClockErrorMillis = 0;
        life.clocksDrift = false;
        life.backupInterval = Duration.ofMinutes(15);
        return life.run(() -> script.accept(life));
    }

    /** Runs a script whose nodes have volumes and no meeting place. */
    static void onVolumes(Founding founding, Consumer<Life> script) {
        script(life -> {
            life.founding = founding;
            life.usesVolumes = true;
            life.hasMeetingPlace = false;
            script.accept(life);
        });
    }
}
