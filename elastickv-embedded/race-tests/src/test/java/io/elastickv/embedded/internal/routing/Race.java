package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.storage.engine.StoredBytes;
import java.util.List;
import java.util.stream.Stream;
import org.jetbrains.kotlinx.lincheck.Actor;
import org.jetbrains.kotlinx.lincheck.execution.ExecutionResult;
import org.jetbrains.kotlinx.lincheck.execution.ExecutionScenario;
import org.jetbrains.kotlinx.lincheck.util.ExceptionResult;
import org.jetbrains.lincheck.datastructures.ManagedStrategyGuaranteeKt;
import org.jetbrains.lincheck.datastructures.ModelCheckingOptions;
import org.jetbrains.lincheck.datastructures.verifier.Verifier;
import org.junit.platform.commons.support.ReflectionSupport;

/**
 * A Lincheck scenario of two threads, which fails if a step throws an exception. Each component lists methods of a
 * {@link LeaseRace}, separated by spaces.
 */
record Race(String writer, String reader, String afterwards) {
    /** Lincheck's default would report a hang on a busy machine. The model checker finds deadlocks without a clock. */
    private static final long TIMEOUT_MILLIS = 600_000;

    Race(String writer, String reader) {
        this(writer, reader, "readFirst");
    }

    /** Tries the interleavings in a fixed order, beginning with those that have the fewest thread switches. */
    static void explore(Class<? extends LeaseRace> node, List<Race> races, int interleavings) {
        ModelCheckingOptions options = new ModelCheckingOptions();
        races.forEach(race -> options.addCustomScenario(race.scenario(node)));
        // A new account forgets the accounts that the garbage collector has found, so that step is not repeatable.
        // Lincheck ignores only calls from InterleavedClasses.
        options.addGuarantee(ManagedStrategyGuaranteeKt.forClasses(StoredBytes.class.getName())
                .allMethods()
                .ignore());
        options.iterations(0)
                .invocationsPerIteration(interleavings)
                .invocationTimeout$lincheck(TIMEOUT_MILLIS)
                .minimizeFailedScenario(false)
                .verifier(NoExceptions.class)
                .check(node);
    }

    private ExecutionScenario scenario(Class<?> node) {
        return new ExecutionScenario(
                List.of(), List.of(steps(node, writer), steps(node, reader)), steps(node, afterwards), null);
    }

    private static List<Actor> steps(Class<?> node, String names) {
        return Stream.of(names.split(" "))
                .map(name -> new Actor(ReflectionSupport.findMethod(node, name).orElseThrow(), List.of()))
                .toList();
    }

    /** Replaces Lincheck's comparison with a sequential run, in which a read would decline less often. */
    public record NoExceptions(Class<?> specification) implements Verifier {
        public NoExceptions {
            // Lincheck creates the verifier after it has installed its agent, and before it instruments the node.
            InterleavedClasses.restrictLincheck();
        }

        @Override
        public boolean verifyResults(ExecutionScenario scenario, ExecutionResult results) {
            return Stream.concat(
                            results.getParallelResultsWithClock().stream()
                                    .flatMap(List::stream)
                                    .map(timed -> timed.getResult()),
                            results.getPostResults().stream())
                    .noneMatch(ExceptionResult.class::isInstance);
        }
    }
}
