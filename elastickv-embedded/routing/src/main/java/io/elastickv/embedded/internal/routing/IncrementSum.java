package io.elastickv.embedded.internal.routing;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.elastickv.api.ElastickvException;
import io.elastickv.api.NotAppliedException;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.Command.IncrementOrCreate;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.routing.ShardOperation.Write;
import io.elastickv.embedded.internal.shared.CallWait;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * One command that adds the amounts of several concurrent increments of a key. Each increment gets the result that it
 * would have got if the increments had run directly after one another.
 *
 * <p>Only a watcher could tell the difference, so the command requires that the key is not watched. The command also
 * has no effect if the value is not a number, if the total overflows, or if a new key would expire at once. In all
 * these cases, the increments are sent separately.
 *
 * <p>The command may follow its slot to another shard, so the outcome can arrive on any event loop.
 */
final class IncrementSum implements Completion<CommandResult> {
    // These two limits keep the sum of the amounts within 64 bits.
    private static final int MAX_PARTS = 1 << 10;
    private static final long MAX_DELTA = 1L << 52;

    private final ShardClient client;
    private final Admission admission;
    private final List<Write> parts;
    private final Runnable onEnd;
    private final Runnable onRefusal;
    private final long sum;

    /**
     * Creates the sum of a {@link #compatiblePrefix}. One of the two actions runs on the client's event loop.
     *
     * @param onEnd runs before the next requests of the callers arrive
     * @param onRefusal takes over the increments, which have had no effect
     */
    IncrementSum(ShardClient client, Admission admission, List<Write> parts, Runnable onEnd, Runnable onRefusal) {
        this.client = client;
        this.admission = admission;
        this.parts = parts;
        this.onEnd = onEnd;
        this.onRefusal = onRefusal;
        long total = 0;
        for (Write part : parts) {
            total += stepOf(part.command).delta();
        }
        this.sum = total;
    }

    /** Returns the key of an increment that can be part of a sum, or null for any other command. */
    static byte @Nullable [] keyOf(Command command) {
        if (!(command instanceof Command.Increment || command instanceof IncrementOrCreate)) {
            return null;
        }
        IncrementOrCreate step = stepOf(command);
        return -MAX_DELTA <= step.delta() && step.delta() <= MAX_DELTA ? step.key() : null;
    }

    private static IncrementOrCreate stepOf(Command increment) {
        return increment instanceof Command.Increment plain
                ? new IncrementOrCreate(plain.key(), plain.delta(), ExpiryChange.NEVER)
                : (IncrementOrCreate) increment;
    }

    /** Returns the leading increments that can share a command, because their deadlines are almost equal. */
    static List<Write> compatiblePrefix(List<Write> increments) {
        Write first = increments.get(0);
        int count = 1;
        for (; count < Math.min(MAX_PARTS, increments.size()); count++) {
            Write next = increments.get(count);
            if (next.patient != first.patient
                    || next.failsFast != first.failsFast
                    || Math.abs(next.deadlineNanos - first.deadlineNanos) > Increments.spareNanos(next)) {
                break;
            }
        }
        return increments.subList(0, count);
    }

    /** Returns the operation to send, which has the earliest of the deadlines. */
    Write toWrite() {
        List<CallWait> observers = new ArrayList<>();
        Write urgent = parts.get(0);
        for (Write part : parts) {
            part.observers.forEach(observers::add);
            urgent = part.deadlineNanos - urgent.deadlineNanos < 0 ? part : urgent;
        }
        Write write = new Write(urgent.slot, command(), urgent.startNanos, urgent.deadlineNanos, this);
        write.callStartNanos = urgent.callStartNanos;
        write.patient = urgent.patient;
        write.failsFast = urgent.failsFast;
        write.expectsPromptAnswer = true;
        write.observers = observers;
        write.leadersQueue = urgent.leadersQueue;
        write.followersCommit = urgent.followersCommit;
        write.reservedBytes = Math.max(0, urgent.admittedBytes);
        return write;
    }

    private Command command() {
        if (parts.size() == 1) {
            return parts.get(0).command;
        }
        // Only the first increment can create the key, so the other expiries do not matter.
        IncrementOrCreate first = stepOf(parts.get(0).command);
        return new Command.AtomicBatch(
                List.of(new Command.Requirement(first.key(), new Precondition.Unwatched())),
                List.of(new IncrementOrCreate(first.key(), sum, first.expiryOfNew())));
    }

    @Override
    public void success(CommandResult result) {
        StoredValue total = result instanceof CommandResult.BatchDone done && done.applied()
                ? done.results().get(0).previous()
                : null;
        if (total != null) {
            end();
            distribute(Long.parseLong(new String(total.value(), US_ASCII)) - sum);
        } else if (parts.size() == 1 || result instanceof CommandResult.Blocked) {
            end();
            parts.forEach(part -> complete(part, result));
        } else {
            try {
                client.loop().execute(onRefusal);
            } catch (RejectedExecutionException e) {
                failure(new UnavailableException("the node is closed", e));
            }
        }
    }

    /**
     * Gives the increments their results in the order of their arrival. An increment that would overflow in that order
     * moves to the end of the queue. The loop ends, because the total fits, so an increment with the opposite sign must
     * remain.
     */
    private void distribute(long valueBefore) {
        long value = valueBefore;
        Deque<Write> left = new ArrayDeque<>(parts);
        for (Write part = left.poll(); part != null; part = left.poll()) {
            long delta = stepOf(part.command).delta();
            if (delta > 0 ? value > Long.MAX_VALUE - delta : value < Long.MIN_VALUE - delta) {
                left.add(part);
            } else {
                value += delta;
                complete(part, new CommandResult.Incremented(value));
            }
        }
    }

    private void complete(Write part, CommandResult result) {
        admission.release(part);
        part.completion.success(result);
        part.done = true;
    }

    /** Fails the increments that have no result. Some have a result if {@link #success} has run out of memory. */
    @Override
    public void failure(ElastickvException failure) {
        end();
        for (Write part : parts) {
            if (!part.done) {
                admission.release(part);
                part.fail(copyOf(failure));
            }
        }
    }

    /** Each caller needs its own exception, because a blocking call replaces the stack trace. */
    private static ElastickvException copyOf(ElastickvException failure) {
        String message = String.valueOf(failure.getMessage());
        return failure instanceof OverloadedException overloaded
                ? new OverloadedException(overloaded.reason(), message, overloaded.retryAfter())
                : RoutingFailures.of(!(failure instanceof NotAppliedException), message);
    }

    private void end() {
        admission.countCombined(parts.size() - 1);
        client.loop().executeUnlessEnded(onEnd);
    }
}
