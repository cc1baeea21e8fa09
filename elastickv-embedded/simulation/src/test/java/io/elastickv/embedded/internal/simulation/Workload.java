package io.elastickv.embedded.internal.simulation;

import io.elastickv.api.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Generates the calls of one service through the public API, and checks their results. */
abstract class Workload {

    final ServiceRun run;
    final SplittableRandom random;

    Workload(ServiceRun run, SplittableRandom random) {
        this.run = run;
        this.random = random;
    }

    /** Called when a process has started, before the process receives any request. */
    void processStarted(ClientLayer client) {}

    /** Called when the first replica of a group has applied a log entry. */
    void applied(Replica replica, byte[] payload) {}

    /** Starts a random call on a running process. */
    abstract void startCall(ClientLayer client);

    /** Starts the reads of the final state. The cluster is healthy, and all other calls have ended. */
    void readFinalState(ClientLayer client) {}

    /** Returns a condition that a healthy cluster must reach and has not reached yet, or null if there is none. */
    @Nullable
    String unmetCondition() {
        return null;
    }

    /** Closes everything that the workload still holds. */
    void stop() {}

    /** Checks the history at the end of the run. */
    void check() {}

    final <T> T anyOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Returns between one and {@code most} different elements in random order. */
    final <T> List<T> someOf(List<T> choices, int most) {
        List<T> rest = new ArrayList<>(choices);
        List<T> chosen = new ArrayList<>();
        for (int i = random.nextInt(most); i >= 0; i--) {
            chosen.add(rest.remove(random.nextInt(rest.size())));
        }
        return chosen;
    }

    static List<Bytes> keys(String... names) {
        return Stream.of(names).map(Bytes::utf8).toList();
    }

    static long number(Optional<Bytes> value, long ifAbsent) {
        return value.map(bytes -> Long.parseLong(bytes.toUtf8())).orElse(ifAbsent);
    }

    static Bytes bytes(long number) {
        return Bytes.utf8(Long.toString(number));
    }
}
