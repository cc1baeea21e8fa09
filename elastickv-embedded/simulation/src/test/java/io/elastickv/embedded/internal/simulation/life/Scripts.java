package io.elastickv.embedded.internal.simulation.life;

import java.time.Duration;
import java.util.function.Consumer;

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
            Life life = new Life(seed, Life.Bug.NONE, only != null);
            life.founding = Founding.MEETING_PLACE;
            life.shards = 2;
            life.acceptsLoss = false;
            life.generatesSecret = false;
            life.namesMachines = true;
            life.fixesDirectories = true;
            life.maxClockErrorMillis = 0;
            life.backupInterval = Duration.ofMinutes(15);
            Throwable violation = life.run(() -> script.accept(life));
            if (violation != null) {
                throw new AssertionError("-Dsim.seed=" + seed + ": " + violation, violation);
            }
        }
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
