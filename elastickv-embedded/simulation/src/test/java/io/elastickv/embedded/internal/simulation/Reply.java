package io.elastickv.embedded.internal.simulation;

import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.query.QueryResult;
import org.jspecify.annotations.Nullable;

/** Receives the outcome of a request. Exactly one method is called, on the replica's event loop. */
interface Reply {

    /** Ignores the outcome. */
    Reply IGNORE = new Reply() {
        @Override
        public void applied(CommandResult result) {}

        @Override
        public void answered(QueryResult result) {}

        @Override
        public void refused(@Nullable String leaderHint) {}

        @Override
        public void unknown() {}
    };

    /** Reports that the command was applied. */
    void applied(CommandResult result);

    /** Reports the result of the query. */
    void answered(QueryResult result);

    /** Reports that the node hosts no replica of the group. */
    default void notHere() {
        refused(null);
    }

    /** Reports that the request has not taken effect and never will. */
    void refused(@Nullable String leaderHint);

    /** Reports that the command may or may not be applied. */
    void unknown();
}
