package io.elastickv.api.internal.collection;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.random.RandomGenerator;

/** Draws random samples from the elements of a collection. */
final class Sampling {
    private Sampling() {}

    /** Returns whether reading all elements is cheaper than drawing random elements until enough of them differ. */
    static boolean shouldReadAll(long count, long size) {
        return count > size / 8;
    }

    /** Returns up to {@code count} distinct elements. If there are no more elements, they keep their order. */
    static <T> List<T> fromAll(Iterator<T> elements, long count, RandomGenerator random) {
        List<T> all = new ArrayList<>();
        elements.forEachRemaining(all::add);
        if (count >= all.size()) {
            return all;
        }
        for (int i = 0; i < count; i++) {
            Collections.swap(all, i, i + random.nextInt(all.size() - i));
        }
        return all.subList(0, (int) count);
    }
}
