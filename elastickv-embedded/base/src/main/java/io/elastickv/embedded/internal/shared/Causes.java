package io.elastickv.embedded.internal.shared;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Lists the causes of a failure. */
public final class Causes {
    /** The causes may form a cycle. */
    private static final int MAX_CAUSES = 32;

    private Causes() {}

    /** Returns the failure, followed by its causes. The last element is the root cause. */
    public static List<Throwable> of(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(MAX_CAUSES)
                .toList();
    }
}
