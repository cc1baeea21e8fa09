package io.elastickv.embedded.internal.collection;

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
        // Reservoir sampling keeps only the sample in memory, however many elements there are.
        List<T> sample = new ArrayList<>();
        long seen = 0;
        while (elements.hasNext()) {
            T element = elements.next();
            if (++seen <= count) {
                sample.add(element);
                continue;
            }
            long replaced = random.nextLong(seen);
            if (replaced < count) {
                sample.set((int) replaced, element);
            }
        }
        for (int i = 0; seen > count && i < sample.size(); i++) {
            Collections.swap(sample, i, i + random.nextInt(sample.size() - i));
        }
        return sample;
    }
}
