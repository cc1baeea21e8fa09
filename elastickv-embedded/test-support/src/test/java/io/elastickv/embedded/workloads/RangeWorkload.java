package io.elastickv.embedded.workloads;

import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Transaction;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs transactions that book and cancel seats. The bookings are spread over two partitions of a map, and their total
 * must never exceed three. A transaction books a seat if there are fewer than three bookings, and otherwise cancels a
 * booking.
 *
 * <p>The limit of three bookings holds only if the store detects phantoms, which are keys inserted into a range that a
 * transaction has read. Two transactions can both list the bookings, see two, and each add one. They write different
 * keys, so only a check of the listed ranges can reveal their conflict.
 */
public final class RangeWorkload extends Workload {
    private static final int SEATS = 3;
    private static final List<String> PARTITIONS = List.of("{a}", "{b}");

    private final AtomicLong bookings = new AtomicLong();
    private final AtomicLong committed = new AtomicLong();

    public RangeWorkload(List<ElastickvNode> nodes, long seed) {
        super(nodes, seed);
        repeat(3, (node, random) -> {
            String booking = PARTITIONS.get(random.nextInt(PARTITIONS.size())) + bookings.incrementAndGet();
            DistributedMap<String, Long> seats = seats(node);
            node.store().transact(tx -> {
                List<String> booked = booked(tx, seats);
                if (booked.size() < SEATS) {
                    tx.put(seats, booking, 1L);
                } else {
                    tx.delete(seats, booked.get(Math.floorMod(booking.hashCode(), booked.size())));
                }
                return booked;
            });
            committed.incrementAndGet();
        });
    }

    private static DistributedMap<String, Long> seats(ElastickvNode node) {
        return node.map("seats", Codecs.utf8(), Codecs.int64());
    }

    /** Returns the bookings. Every attempt checks their number, even if the attempt later aborts. */
    private List<String> booked(Transaction tx, DistributedMap<String, Long> seats) {
        List<String> booked = PARTITIONS.stream()
                .flatMap(partition -> tx.list(seats.range().startingWith(partition), 100).stream())
                .map(Map.Entry::getKey)
                .toList();
        expect(booked.size() <= SEATS, "a phantom allowed too many bookings: " + booked);
        return booked;
    }

    @Override
    long check(ElastickvNode node) {
        List<String> booked = node.store().withTimeout(Duration.ofSeconds(30)).transact(tx -> booked(tx, seats(node)));
        // Once all three seats have been booked, at least two must stay booked. Each transaction books a seat if one is
        // free, and otherwise cancels one booking, so the count alternates between three and two. A lower count means
        // that two transactions both saw three bookings and both cancelled one.
        expect(committed.get() < SEATS || booked.size() >= SEATS - 1, "too many bookings were cancelled: " + booked);
        return committed.get();
    }

    @Override
    public String toString() {
        return bookings + " calls";
    }
}
