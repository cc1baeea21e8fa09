package io.elastickv.redis.internal.server;

import io.elastickv.api.KeySlot;
import io.elastickv.redis.internal.acl.User;
import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.ErrorReplies;
import io.elastickv.redis.internal.command.pipeline.CommandUnits;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;

/**
 * Makes the commands of a connection take effect in the client's order, across keys and shards (ADR 0059).
 *
 * <p>A <em>unit</em> is one command, or several consecutive commands that run as one operation. Only one unit of a
 * connection runs at a time. If a unit of several commands fails without any effect, its commands run again one by one.
 *
 * <p>If the store fails to run a command, the writes that wait behind the command are refused. Otherwise, another
 * client could see a later write although the earlier write is missing.
 */
final class SerialSchedule implements Schedule {

    // The limits of a unit are far below the limits of a transaction.
    private static final int MAX_COMMANDS = 128;
    private static final int MAX_KEYS = 512;
    private static final long MAX_BYTES = 256 << 10;

    /** A unit has at most this many scripts, because all commands of a unit share one timeout. */
    private static final int MAX_SCRIPTS = 32;

    // A unit that spans slots needs several round trips. Fewer commands than these finish sooner one by one.
    private static final int MIN_GETS = 3;
    private static final int MIN_SETS = 4;
    private static final int MIN_OTHERS = 6;

    /** If this many commands can form a cheap unit, they are not added to a longer but more expensive unit. */
    private static final int LONG_RUN = 16;

    private final CommandUnits units;
    private final ArrayDeque<PendingCall> waiting = new ArrayDeque<>();

    /** The commands of the running unit if the unit has several commands, and otherwise an empty list. */
    private List<PendingCall> unit = List.of();

    private int running;

    SerialSchedule(CommandUnits units) {
        this.units = units;
    }

    @Override
    public void add(PendingCall call, CommandSpec.Order order) {
        waiting.add(call);
    }

    @Override
    public boolean startNext() {
        if (running > 0 || waiting.isEmpty()) {
            return false;
        }
        PendingCall first = waiting.element();
        Reply refusal = first.refusal;
        if (refusal != null) {
            running = 1;
            waiting.remove().reply(refusal);
        } else if (waiting.size() == 1 || first.separate || !startUnit(first)) {
            running = 1;
            waiting.remove().run();
        }
        return true;
    }

    /** Starts a unit of several commands, or returns false if the first command should run alone. */
    private boolean startUnit(PendingCall first) {
        CommandSpec spec = specOf(first);
        int sameKey =
                countWhile(call -> call.spec == spec && Arrays.equals(call.keys, first.keys) && spec.mergeable(call));
        if (sameKey >= LONG_RUN) {
            return start(sameKey, spec::handleAll);
        }
        int any = countWhile(call -> units.canCombine(specOf(call), call));
        int enough = Math.min(any, LONG_RUN);
        if (sameKey > 1 && sameKey >= enough) {
            return start(sameKey, spec::handleAll);
        }
        int gets = countWhile(call -> CommandUnits.isGet(specOf(call)));
        if (gets >= Math.max(MIN_GETS, any < MIN_OTHERS ? 0 : enough)) {
            return start(gets, units::runGets);
        }
        int sets = any == 0 ? 0 : countWhile(call -> CommandUnits.isPlainSet(specOf(call), call));
        if (sets >= Math.max(MIN_SETS, any < MIN_OTHERS ? 0 : enough)) {
            return start(sets, units::runSets);
        }
        int sameSlot = any == 0 ? 0 : Math.min(any, countInSlotOf(first));
        // If the first command alone spans slots, then adding more commands causes no additional commit rounds.
        boolean spansSlots = sameSlot == 0 && first.keys.length > 1;
        if (any >= (spansSlots ? 2 : MIN_OTHERS) && sameSlot < enough) {
            return start(any, units::runAtomically);
        }
        return sameSlot > 1 && start(sameSlot, sameSlot == sameKey ? spec::handleAll : units::runAtomically);
    }

    private int countInSlotOf(PendingCall first) {
        if (first.keys.length == 0) {
            return 0;
        }
        int slot = KeySlot.of(first.keys[0]);
        return countWhile(call -> Arrays.stream(call.keys).allMatch(key -> KeySlot.of(key) == slot));
    }

    /** Returns how many of the first waiting commands meet a condition and fit into one unit. */
    private int countWhile(Predicate<PendingCall> condition) {
        int count = 0;
        int scripts = 0;
        int keys = 0;
        long bytes = 0;
        // All scripts of a unit run with the access rules of one user.
        User user = waiting.element().user();
        for (PendingCall call : waiting) {
            scripts += specOf(call).group().equals("scripting") ? 1 : 0;
            keys += call.keys.length;
            bytes += call.requestBytes();
            if (count == MAX_COMMANDS
                    || scripts > MAX_SCRIPTS
                    || keys > MAX_KEYS
                    || bytes > MAX_BYTES
                    || call.refusal != null
                    || !Objects.equals(call.user(), user)
                    || !condition.test(call)) {
                break;
            }
            count++;
        }
        return count;
    }

    private boolean start(int count, CommandSpec.GroupHandler handler) {
        List<PendingCall> calls = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            calls.add(waiting.remove());
        }
        unit = calls;
        running = count;
        PendingCall.runAll(calls, handler);
        return true;
    }

    @Override
    public void ended(PendingCall call) {
        if (call.refusal == null && call.reply instanceof Reply.Failure failure) {
            refuseWaiting(call, failure);
        }
        if (--running == 0) {
            for (int i = unit.size() - 1; i >= 0; i--) {
                if (unit.get(i).reply == null) {
                    waiting.addFirst(unit.get(i));
                }
            }
            unit = List.of();
        }
    }

    /**
     * Marks the queued commands of this connection that must be refused because the store could not run the command
     * {@code failed}. If that command was a write that an overloaded node rejected, the queued writes are refused, so
     * that they cannot take effect without it. If the command timed out or found the cluster unavailable, the queued
     * writes and reads are both refused, because each read could otherwise wait for a whole timeout in turn.
     */
    private void refuseWaiting(PendingCall failed, Reply.Failure failure) {
        Reply refusal = ErrorReplies.refusalAfter(failure);
        boolean timedOut = !ErrorReplies.isOverload(failure);
        if (refusal == null || !(timedOut || specOf(failed).mayWrite())) {
            return;
        }
        for (PendingCall call : waiting) {
            CommandSpec spec = specOf(call);
            if (spec.mayWrite() || (timedOut && spec.flags().contains("readonly"))) {
                call.refusal = refusal;
            }
        }
    }

    private static CommandSpec specOf(PendingCall call) {
        return Objects.requireNonNull(call.spec);
    }
}
