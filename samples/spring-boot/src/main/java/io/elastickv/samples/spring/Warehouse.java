package io.elastickv.samples.spring;

import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.FencedLock;
import java.util.Map;
import java.util.stream.StreamSupport;
import org.springframework.stereotype.Service;

/** Counts the stock of each product. A lock per product makes the buyers on all instances take turns. */
@Service
public class Warehouse {

    private final ElastickvNode node;
    private final DistributedMap<String, Long> stock;

    Warehouse(ElastickvNode node) {
        this.node = node;
        this.stock = node.map("stock", Codecs.utf8(), Codecs.int64());
    }

    /** Returns how many items of a product are in stock. */
    public long count(String productId) {
        return stock.get(productId).orElse(0L);
    }

    /** Returns the number of items of all products. */
    public long countAll() {
        return StreamSupport.stream(stock.entries().spliterator(), false)
                .mapToLong(Map.Entry::getValue)
                .sum();
    }

    /** Adds items of a product to the stock. */
    public void add(String productId, int items) {
        change(productId, items);
    }

    /** Takes one item of a product out of the stock. Returns false if the product is sold out. */
    public boolean take(String productId) {
        return change(productId, -1);
    }

    private boolean change(String productId, int difference) {
        FencedLock lock = node.coordination().lock("stock/" + productId);
        lock.lock();
        try {
            long remaining = count(productId) + difference;
            if (remaining < 0) {
                return false;
            }
            // A real shop would charge the customer here, while holding the lock. A transaction could not replace the
            // lock, because a transaction may run several times and would then charge the customer twice.
            return node.store().transact(transaction -> {
                // The fencing token makes the store reject the write if this instance has lost the lock, for example
                // during a long pause.
                transaction.require(lock.fence());
                transaction.put(stock, productId, remaining);
                return true;
            });
        } finally {
            lock.unlock();
        }
    }
}
