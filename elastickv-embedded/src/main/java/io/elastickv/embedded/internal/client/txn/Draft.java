package io.elastickv.embedded.internal.client.txn;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Condition;
import io.elastickv.api.Expiry;
import io.elastickv.api.Functions;
import io.elastickv.api.PutOptions;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.client.ApiMapping;
import io.elastickv.embedded.internal.command.ExpiryChange;
import java.util.Optional;
import java.util.function.Function;

/**
 * A key during a round: its value after the functions so far, and a write for each that has changed it, so that watches
 * see them all.
 */
final class Draft implements Functions.Entry {
    private record State(Optional<Bytes> value, Expiry expiry) {}

    private final Bytes key;
    private final Batch.Builder batch;
    private State state;
    private boolean changed;
    private long bytes;

    Draft(Bytes key, Optional<VersionedValue> found) {
        this.key = key;
        this.batch = Batch.builder()
                .require(
                        key,
                        Condition.versionIs(found.map(VersionedValue::version).orElse(0L)));
        this.state = new State(found.map(VersionedValue::value), Expiry.keep());
    }

    /** If the function throws, it has changed nothing. */
    <T> T apply(Function<Functions.Entry, T> function) {
        State before = state;
        changed = false;
        try {
            T answer = function.apply(this);
            if (changed) {
                addWrite();
            }
            return answer;
        } catch (RuntimeException | Error e) {
            state = before;
            throw e;
        }
    }

    private void addWrite() {
        bytes += key.length() + state.value.map(Bytes::length).orElse(0);
        state.value.ifPresentOrElse(
                value -> batch.put(key, value, PutOptions.defaults().expiry(state.expiry)), () -> batch.delete(key));
    }

    @Override
    public Bytes key() {
        return key;
    }

    @Override
    public Optional<Bytes> value() {
        return state.value;
    }

    @Override
    public void set(Bytes value, Expiry expiry) {
        ApiMapping.checkValue(value);
        state = new State(
                Optional.of(value), ApiMapping.toCommand(expiry) instanceof ExpiryChange.Keep ? state.expiry : expiry);
        changed = true;
    }

    @Override
    public void delete() {
        state = new State(Optional.empty(), Expiry.never());
        changed = true;
    }

    /** Of the writes so far. */
    long bytes() {
        return bytes;
    }

    Batch toBatch() {
        return batch.build();
    }
}
