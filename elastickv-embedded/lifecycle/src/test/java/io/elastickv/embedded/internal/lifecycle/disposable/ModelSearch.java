package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.lifecycle.disposable.ModelState.Node;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/** Visits all states of a scenario breadth first, so that a counterexample is as short as possible. */
final class ModelSearch {
    /** Ends a search before the heap is full. */
    private static final int MAX_STATES = 1_500_000;

    private final ModelWorld world;
    private final List<ModelState> states = new ArrayList<>();
    private final Map<ModelState, Integer> numbers = new HashMap<>();
    private final Map<List<Object>, Node> nodes = new HashMap<>();

    /** For each state, the successors that need neither a fault nor an operator. */
    private final List<int[]> edges = new ArrayList<>();

    ModelSearch(ModelScenario scenario) {
        this.world = new ModelWorld(scenario);
    }

    /** Returns the violated invariant and the steps that lead there, or nothing. */
    Optional<String> findCounterexample() {
        number(world.first());
        for (int i = 0; i < states.size(); i++) {
            List<ModelState> successors = world.successors(states.get(i));
            int[] targets = new int[successors.size()];
            int count = 0;
            for (ModelState next : successors) {
                String violation = states.size() < MAX_STATES ? world.violation(next) : "there are too many states";
                if (violation != null) {
                    return Optional.of(violation + ": " + next);
                }
                targets[count] = number(next);
                count += next.cameByItself() ? 1 : 0;
            }
            edges.add(Arrays.copyOf(targets, count));
        }
        BitSet recovering = statesThatCanRecover();
        return IntStream.range(0, states.size())
                .filter(i -> !recovering.get(i))
                .mapToObj(states::get)
                .filter(world::mustRecover)
                .findFirst()
                .map(state -> "the group never serves again: " + state);
    }

    int states() {
        return states.size();
    }

    private int number(ModelState state) {
        state.freeze(nodes);
        return numbers.computeIfAbsent(state, added -> {
            states.add(added);
            return states.size() - 1;
        });
    }

    private BitSet statesThatCanRecover() {
        BitSet found = new BitSet();
        IntStream.range(0, states.size())
                .filter(i -> world.hasRecovered(states.get(i)))
                .forEach(found::set);
        for (int before = 0; before < found.cardinality(); ) {
            before = found.cardinality();
            for (int i = found.previousClearBit(states.size() - 1); i >= 0; i = found.previousClearBit(i - 1)) {
                for (int target : edges.get(i)) {
                    if (found.get(target)) {
                        found.set(i);
                    }
                }
            }
        }
        return found;
    }
}
