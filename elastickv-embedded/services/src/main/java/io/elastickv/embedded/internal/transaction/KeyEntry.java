package io.elastickv.embedded.internal.transaction;

import io.elastickv.api.Bytes;
import io.elastickv.api.Expiry;
import io.elastickv.api.Functions;
import io.elastickv.api.Transaction;
import java.util.Optional;

/** Presents one key of a transaction to a function that works on a single key. */
public record KeyEntry(Transaction transaction, Bytes key) implements Functions.Entry {

    @Override
    public Optional<Bytes> value() {
        return transaction.get(key);
    }

    @Override
    public void set(Bytes value, Expiry expiry) {
        transaction.put(key, value, expiry);
    }

    @Override
    public void delete() {
        transaction.delete(key);
    }
}
