package io.elastickv.embedded.history;

import io.elastickv.embedded.history.Operation.Kind;
import io.elastickv.embedded.history.Operation.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Records the operations of clients. The recorder is thread-safe, but each client must be used by one thread at a time.
 *
 * <p>Each operation gets two timestamps from {@link System#nanoTime()}: one before the operation is submitted, and one
 * after the result arrives. The recorded interval therefore always contains the real operation.
 */
public final class HistoryRecorder {

    /**
     * Receives each operation twice: at the start with an unknown outcome, and at the end with the result.
     * Implementations must be thread-safe.
     */
    @FunctionalInterface
    public interface Journal {

        /** Called when operation {@code number} of this recorder starts or ends. */
        void tell(long number, Operation operation);
    }

    private final Queue<Call> calls = new ConcurrentLinkedQueue<>();
    private final AtomicInteger nextProcess = new AtomicInteger();
    private final AtomicLong nextNumber = new AtomicLong();
    private final @Nullable Journal journal;

    /** Creates a recorder that stores the operations for {@link #history()}. */
    public HistoryRecorder() {
        this.journal = null;
    }

    /** Creates a recorder that passes the operations to {@code journal} instead of storing them. */
    public HistoryRecorder(Journal journal) {
        this.journal = journal;
    }

    /** Returns a new client with its own process number. */
    public Client client() {
        return new Client();
    }

    /** Returns all operations so far. Operations that are still in flight have an unknown outcome. */
    public List<Operation> history() {
        List<Operation> history = new ArrayList<>();
        for (Call call : calls) {
            history.add(call.operation());
        }
        return history;
    }

    /** A client that performs one operation at a time. */
    public final class Client {

        private int process = nextProcess.getAndIncrement();

        private Client() {}

        /** Records the start of a read. */
        public Call read(String key) {
            return begin(Kind.READ, key, null, null);
        }

        /** Records the start of a write. */
        public Call write(String key, String value) {
            return begin(Kind.WRITE, key, null, value);
        }

        /** Records the start of a compare-and-set. A null {@code expected} means that the key must not exist. */
        public Call cas(String key, @Nullable String expected, String value) {
            return begin(Kind.CAS, key, expected, value);
        }

        /** Records the start of a delete. */
        public Call delete(String key) {
            return begin(Kind.DELETE, key, null, null);
        }

        private Call begin(Kind kind, String key, @Nullable String expected, @Nullable String value) {
            Call call = new Call(this, process, kind, key, expected, value);
            if (journal == null) {
                calls.add(call);
            } else {
                journal.tell(call.number, call.operation());
            }
            return call;
        }
    }

    /** An operation in flight. Its outcome is recorded only once. */
    public final class Call {

        private final Client client;
        private final int process;
        private final Kind kind;
        private final String key;
        private final @Nullable String expected;
        private final @Nullable String value;
        private final long number = nextNumber.getAndIncrement();
        private final long invokedNanos = System.nanoTime();
        private volatile @Nullable Operation ended;

        private Call(
                Client client, int process, Kind kind, String key, @Nullable String expected, @Nullable String value) {
            this.client = client;
            this.process = process;
            this.kind = kind;
            this.key = key;
            this.expected = expected;
            this.value = value;
        }

        /** Records that a read returned {@code seen}. */
        public void saw(@Nullable String seen) {
            end(seen, null, Outcome.OK);
        }

        /** Records that a write succeeded. */
        public void done() {
            end(value, null, Outcome.OK);
        }

        /**
         * Records the result of the call. For a compare-and-set, {@code answer} says whether the value was written. For
         * a delete, {@code answer} says whether the key existed.
         */
        public void done(boolean answer) {
            end(value, answer, Outcome.OK);
        }

        /** Records that the operation had no effect and never will. */
        public void notApplied() {
            end(value, null, Outcome.NOT_APPLIED);
        }

        /** Records that the outcome is unknown. As in Jepsen, the client continues with a new process number. */
        public void unknown() {
            end(value, null, Outcome.UNKNOWN);
            client.process = nextProcess.getAndIncrement();
        }

        private void end(@Nullable String seen, @Nullable Boolean answer, Outcome outcome) {
            long now = System.nanoTime();
            if (ended != null) {
                throw new IllegalStateException("ended twice: " + ended);
            }
            Operation operation = new Operation(process, kind, key, expected, seen, answer, outcome, invokedNanos, now);
            ended = operation;
            if (journal != null) {
                journal.tell(number, operation);
            }
        }

        private Operation operation() {
            Operation operation = ended;
            return operation != null
                    ? operation
                    : new Operation(
                            process, kind, key, expected, value, null, Outcome.UNKNOWN, invokedNanos, Long.MIN_VALUE);
        }
    }
}
