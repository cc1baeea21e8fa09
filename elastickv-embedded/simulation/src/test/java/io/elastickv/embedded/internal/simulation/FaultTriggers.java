package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.TransactionCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Predicate;

/**
 * Times faults so that they hit running calls of services such as locks and transactions. A call takes only a few
 * milliseconds, so a fault at a random time would rarely hit a call. Each fault therefore comes with a burst of calls.
 * Most faults are injected when a command of that burst is applied.
 */
final class FaultTriggers {

    /**
     * The longest time that a fault waits for its triggering command to be applied. After this time, the fault is
     * injected anyway.
     */
    private static final long MAX_DELAY_NANOS = 150 * MILLI;

    private record Armed(Predicate<Command> trigger, Runnable fault) {}

    private final Simulation simulation;
    private final Runnable burst;
    private final List<Armed> armed = new ArrayList<>();

    FaultTriggers(Simulation simulation, Runnable burst) {
        this.simulation = simulation;
        this.burst = burst;
    }

    /**
     * Schedules a fault and its burst.
     *
     * @param inject injects the fault. It does nothing if the fault has been left out to simplify a failure.
     */
    void plan(Fault fault, Runnable inject) {
        SplittableRandom random = new SplittableRandom(~fault.seed());
        Scenario scenario = simulation.scenario;
        simulation.time.at(fault.atNanos(), () -> {
            burst.run();
            switch (random.nextInt(3)) {
                case 0 -> arm(FaultTriggers::decidesTwoPhaseCommit, inject);
                case 1 -> arm(command -> random.nextInt(4) == 0, inject);
                default ->
                    simulation.time.after(
                            random.nextLong(4 * (scenario.maxDelayNanos + scenario.maxSyncNanos)), inject);
            }
        });
    }

    private static boolean decidesTwoPhaseCommit(Command command) {
        return command instanceof TransactionCommand.Commit
                || (command instanceof TransactionCommand.CommitSlots commit
                        && !commit.preparedSlots().isEmpty());
    }

    private void arm(Predicate<Command> trigger, Runnable inject) {
        Armed fault = new Armed(trigger, inject);
        armed.add(fault);
        simulation.time.after(MAX_DELAY_NANOS, () -> fire(fault));
    }

    private void fire(Armed fault) {
        if (armed.remove(fault)) {
            simulation.time.after(0, fault.fault);
        }
    }

    /** Called when the first replica of a group has applied a command. */
    void applied(byte[] payload) {
        if (!armed.isEmpty()) {
            Command command = CommandCodec.decode(payload).command();
            armed.stream().filter(fault -> fault.trigger.test(command)).toList().forEach(this::fire);
        }
    }
}
