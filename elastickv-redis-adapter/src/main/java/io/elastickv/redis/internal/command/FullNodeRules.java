package io.elastickv.redis.internal.command;

import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.shared.FullNode;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.util.Set;

/**
 * Decides how a full node treats the writes of one pass over a request. Not thread-safe.
 *
 * <p>A full node accepts every request that does not make the data grow. As in Redis, the node also accepts the
 * commands that lack the flag {@code denyoom}, and a script that has begun to write with such a command. Unlike Redis,
 * the node lets such a script use only a limited reserve.
 */
final class FullNodeRules {
    /** These commands add no element, but may need memory for the key of the target list. */
    private static final Set<String> MOVES = Set.of("lmove", "blmove", "rpoplpush", "brpoplpush");

    private boolean wrote;
    private boolean needsRoom;
    private boolean needsReserve;

    /** Whether the running script has called a write command that a full node accepts. */
    private boolean scriptMayContinue;

    /**
     * Records that a command has run.
     *
     * @param inScript whether a script has called the command. A script itself is recorded after its commands.
     * @param changed whether the command has changed data
     */
    void ran(CommandSpec spec, boolean inScript, boolean changed) {
        if (spec.writes()) {
            boolean adds = spec.flags().contains("denyoom");
            boolean consumes = !adds || MOVES.contains(spec.name());
            wrote |= changed;
            needsReserve |= changed && adds;
            needsRoom |= changed && !consumes && !(inScript && scriptMayContinue);
            scriptMayContinue |= consumes;
        }
        scriptMayContinue &= inScript;
    }

    /** Tells the transaction which exceptions from the memory limit the recorded commands have earned. */
    void applyTo(Transaction transaction) {
        if (wrote && !needsRoom) {
            if (needsReserve) {
                FullNode.allowReserve(transaction);
            } else {
                NodeInternals.allowOnFullNode(transaction);
            }
        }
    }
}
