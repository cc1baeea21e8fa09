package io.elastickv.embedded.internal.queue.state;

import io.elastickv.api.Bytes;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.queue.state.QueueKeys.Index;
import io.elastickv.embedded.internal.transaction.Bookkeeping;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads and writes single {@linkplain MessageTimer timers} and their locators in a transaction. */
record TimerEntries(Transaction transaction, QueueKeys keys) {

    /** Reads the timers of several deliveries in advance, which is cheaper than one read for each delivery. */
    void prefetch(Stream<Receipt> receipts) {
        transaction.getAll(receipts.map(receipt -> keys.timer(indexOf(receipt), receipt.dueMillis(), receipt.id()))
                .toList());
    }

    /** Returns the timer of a delivery, or an empty optional if the delivery is stale. */
    Optional<MessageTimer> find(Receipt receipt) {
        return find(receipt, receipt.dueMillis())
                .or(() -> locatedMillis(receipt.id()).flatMap(dueMillis -> find(receipt, dueMillis)));
    }

    private Optional<MessageTimer> find(Receipt receipt, long dueMillis) {
        return read(indexOf(receipt), dueMillis, receipt.id()).filter(timer -> timer.token() == receipt.token());
    }

    /** Returns the timer of a message, or an empty optional if the message has no timer with a locator. */
    Optional<MessageTimer> locate(long id) {
        return locatedMillis(id).flatMap(dueMillis -> {
            for (Index index : List.of(Index.SCHEDULED, Index.LAST_DELIVERY, Index.RECEIVED)) {
                Optional<MessageTimer> timer = read(index, dueMillis, id);
                if (timer.isPresent()) {
                    return timer;
                }
            }
            return Optional.empty();
        });
    }

    private Optional<Long> locatedMillis(long id) {
        return transaction.get(keys.locator(id)).map(MessageTimer::decodeLocator);
    }

    private Optional<MessageTimer> read(Index index, long dueMillis, long id) {
        return transaction
                .get(keys.timer(index, dueMillis, id))
                .map(value -> MessageTimer.decode(index, dueMillis, id, value));
    }

    private static Index indexOf(Receipt receipt) {
        return receipt.last() ? Index.LAST_DELIVERY : Index.RECEIVED;
    }

    void put(MessageTimer timer) {
        transaction.put(keys.timer(timer), timer.encode());
        if (timer.located()) {
            Bytes locator = keys.locator(timer.id());
            Bookkeeping.uncounted(transaction, () -> transaction.put(locator, timer.encodeLocator()));
        }
    }

    void remove(MessageTimer timer) {
        transaction.delete(keys.timer(timer));
        if (timer.located()) {
            Bookkeeping.uncounted(transaction, () -> transaction.delete(keys.locator(timer.id())));
        }
    }
}
