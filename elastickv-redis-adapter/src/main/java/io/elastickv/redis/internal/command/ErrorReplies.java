package io.elastickv.redis.internal.command;

import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.collection.WrongTypeException;
import io.elastickv.embedded.internal.shared.FullNode;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Reply;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts the store's exceptions to error replies, using codes that Redis clients already handle. As in Redis,
 * {@code CLUSTERDOWN} and {@code TRYAGAIN} mean that the command had no effect and may be retried. An unknown outcome
 * is reported as a plain {@code ERR}, so that clients do not retry the command automatically.
 */
public final class ErrorReplies {

    private static final Logger LOG = LoggerFactory.getLogger(ErrorReplies.class);

    /** Redis's own text, which some clients compare. The log of the full node names the limit and the remedy. */
    private static final String OUT_OF_MEMORY = "OOM command not allowed when used memory > 'maxmemory'.";

    private ErrorReplies() {}

    /**
     * Returns whether a request of several commands had no effect, and may have failed because of only one command. The
     * commands should then run again one by one.
     */
    public static boolean mayConcernOneCommand(Throwable failure) {
        return cause(failure) instanceof InvalidRequestException || FullNode.isRefusal(cause(failure));
    }

    /** Returns the error reply for {@code failure}. */
    public static Reply replyTo(Throwable failure) {
        Throwable cause = cause(failure);
        if (cause instanceof CommandException error) {
            return Reply.error(String.valueOf(error.getMessage()));
        }
        if (cause instanceof WrongTypeException) {
            return Reply.error(WRONG_TYPE);
        }
        if (cause instanceof UnavailableException) {
            return Reply.error("CLUSTERDOWN The cluster is down: not applied: " + cause.getMessage());
        }
        if (FullNode.isRefusal(cause)) {
            return Reply.error(OUT_OF_MEMORY);
        }
        if (cause instanceof OverloadedException overloaded) {
            return Reply.error("TRYAGAIN Overloaded: not applied, try again in "
                    + overloaded.retryAfter().toMillis() + " ms: " + cause.getMessage());
        }
        if (cause instanceof OutcomeUnknownException) {
            return Reply.error(
                    "ERR outcome unknown: the command may or may not have taken effect: " + cause.getMessage());
        }
        if (cause instanceof InvalidRequestException invalid) {
            return Reply.error(lineFor(invalid));
        }
        LOG.error("A command failed unexpectedly", cause);
        return Reply.error("ERR internal error: " + cause.getClass().getSimpleName());
    }

    /**
     * Returns the error for the commands that are refused because an earlier command of their connection got the reply
     * {@code error}. Returns null if {@code error} is an ordinary error such as {@code WRONGTYPE} or {@code OOM}, after
     * which Redis also runs the later commands.
     */
    public static @Nullable Reply refusalAfter(Reply.Failure error) {
        String reason = "not applied: an earlier command on this connection failed; send the commands again";
        if (error.line().startsWith("CLUSTERDOWN ")) {
            return Reply.error("CLUSTERDOWN The cluster is down: " + reason);
        }
        return isOverload(error) || error.line().startsWith("ERR outcome unknown")
                ? Reply.error("TRYAGAIN Skipped: " + reason)
                : null;
    }

    /** Returns whether an error says that a command was refused because a node is busy. */
    public static boolean isOverload(Reply.Failure error) {
        return error.line().startsWith("TRYAGAIN ");
    }

    private static String lineFor(InvalidRequestException invalid) {
        return switch (invalid.reason()) {
            case NOT_AN_INTEGER -> "ERR value is not an integer or out of range";
            case INTEGER_OVERFLOW -> "ERR increment or decrement would overflow";
            case CROSS_SLOT -> CROSS_SLOT;
            default -> "ERR " + CommandRunner.messageOf(invalid);
        };
    }

    /** The error for a command whose keys must be in one slot but are not. */
    public static final String CROSS_SLOT = "CROSSSLOT Keys in request don't hash to the same slot";

    /** The error for a command on a key that holds another type of value than the command expects. */
    public static final String WRONG_TYPE = "WRONGTYPE Operation against a key holding the wrong kind of value";

    /** Returns the underlying exception, without the {@code CompletionException} wrappers that futures add. */
    public static Throwable cause(Throwable failure) {
        Throwable cause = failure;
        while (cause instanceof CompletionException && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause;
    }
}
