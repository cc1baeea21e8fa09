package io.elastickv.embedded.internal.function;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.Fence;
import io.elastickv.api.FenceLostException;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.shared.FullNode;
import io.elastickv.embedded.internal.transaction.CallResult;
import java.time.Duration;
import java.util.List;

/**
 * The answer to a {@link FunctionRequest}: one byte with the outcome and two flags, followed by the function's result
 * or an error message. The flags are set only in answers to requests that have an ID.
 *
 * @param recorded whether the outcome is stored in the cluster, so that a retry of the call cannot take effect a second
 *     time
 * @param contended whether other calls were competing for the call's keys
 */
record FunctionAnswer(Outcome outcome, Bytes body, boolean recorded, boolean contended) {

    /** The order of the constants is part of the format. */
    enum Outcome {
        DONE,
        NOT_REGISTERED,
        INVALID,
        OVERLOADED,
        UNAVAILABLE,
        UNKNOWN,
        /**
         * A lock that the function requires (a fence) is no longer held. Only a transaction function has this outcome.
         * The answer's body holds the fencing token and the lock's name.
         */
        FENCE_LOST
    }

    private static final List<Outcome> OUTCOMES = List.of(Outcome.values());
    private static final int RECORDED = 0x40;
    private static final int CONTENDED = 0x20;

    static FunctionAnswer of(Outcome outcome, String message) {
        return new FunctionAnswer(outcome, Bytes.utf8(message), false, false);
    }

    static FunctionAnswer of(CallResult result, boolean contended) {
        return switch (result.status()) {
            case RETURNED -> new FunctionAnswer(Outcome.DONE, result.value(), result.recorded(), contended);
            case REJECTED -> new FunctionAnswer(Outcome.INVALID, result.value(), result.recorded(), contended);
            case FORGOTTEN ->
                new FunctionAnswer(
                        Outcome.UNKNOWN,
                        Bytes.utf8("the call was repeated after a failure, and its first result was too large to keep;"
                                + " read the data to find out whether the call took effect"),
                        true,
                        contended);
        };
    }

    static FunctionAnswer of(Throwable failure) {
        if (failure instanceof FenceLostException lost) {
            byte[] fence = ByteWriter.encode(out ->
                    out.putLong(lost.fence().token()).putText(lost.fence().name()));
            return new FunctionAnswer(Outcome.FENCE_LOST, UnsafeBytes.wrap(fence), false, false);
        }
        Outcome outcome = Outcome.UNKNOWN;
        if (failure instanceof InvalidRequestException) {
            outcome = Outcome.INVALID;
        } else if (failure instanceof OverloadedException) {
            outcome = Outcome.OVERLOADED;
        } else if (failure instanceof UnavailableException) {
            outcome = Outcome.UNAVAILABLE;
        }
        return of(outcome, String.valueOf(failure.getMessage()));
    }

    byte[] header() {
        return new byte[] {(byte) (OUTCOMES.indexOf(outcome) | (recorded ? RECORDED : 0) | (contended ? CONTENDED : 0))
        };
    }

    static FunctionAnswer read(ByteReader in) {
        int header = in.getByte();
        int code = header & ~(RECORDED | CONTENDED);
        return new FunctionAnswer(
                code < OUTCOMES.size() ? OUTCOMES.get(code) : Outcome.UNKNOWN,
                UnsafeBytes.wrap(in.getRest()),
                (header & RECORDED) != 0,
                (header & CONTENDED) != 0);
    }

    /** Returns the exception for an outcome other than {@link Outcome#DONE}. */
    ElastickvException toException(String function) {
        String message = body.toUtf8();
        return switch (outcome) {
            case INVALID, NOT_REGISTERED -> ApiMapping.invalid(message);
            case FENCE_LOST ->
                new FenceLostException(
                        ByteReader.decode("a fence", UnsafeBytes.array(body), FunctionAnswer::readFence));
            case OVERLOADED -> new OverloadedException(FullNode.reasonIn(message), message, Duration.ofMillis(50));
            case UNAVAILABLE -> new UnavailableException(message);
            case DONE, UNKNOWN -> new OutcomeUnknownException("function " + function + ": " + message);
        };
    }

    private static Fence readFence(ByteReader in) {
        long token = in.getLong();
        return new Fence(in.getText(), token);
    }
}
