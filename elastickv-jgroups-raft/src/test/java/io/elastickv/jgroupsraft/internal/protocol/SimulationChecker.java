package io.elastickv.jgroupsraft.internal.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.engine.CommittedEntry;
import io.elastickv.embedded.internal.engine.Members;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jgroups.Address;
import org.jgroups.protocols.raft.LogEntry;

/** Checks the safety rules of Raft against everything that the nodes of one simulation report. */
final class SimulationChecker {

    /** The kinds of failure that a simulation can find. */
    enum Rule {
        ONE_LEADER_PER_TERM,
        LEADER_HAS_COMMITTED_ENTRIES,
        SAME_COMMITTED_ENTRIES,
        TRUE_WRITE_OUTCOME,
        NO_STALE_READ,
        NO_UNEXPECTED_STOP,
        PROGRESS
    }

    /** Reports a broken rule. */
    static final class Violation extends AssertionError {
        final Rule rule;

        Violation(Rule rule, String detail, Throwable cause) {
            super(rule + ": " + detail, cause);
            this.rule = rule;
        }
    }

    private record Entry(long term, String command, Members members) {}

    private final Map<Long, Address> leaders = new HashMap<>();
    private final List<Entry> entries = new ArrayList<>();

    /** For each entry, the term of the node that first reported the entry as committed. */
    private final List<Long> commitTerms = new ArrayList<>();

    private final List<String> commands = new ArrayList<>();
    private final Set<String> committed = new HashSet<>();
    private final Set<String> refused = new HashSet<>();

    /** The first violation. It is not thrown at once, because the protocol would catch the exception. */
    private Violation violation;

    /** Returns all commands that any node has applied, in order. */
    List<String> commands() {
        return commands;
    }

    /** Returns the members as of the newest committed entry. */
    Members members() {
        return entries.isEmpty()
                ? Members.NONE
                : entries.get(entries.size() - 1).members();
    }

    long commitIndex() {
        return entries.size();
    }

    int leaderCount() {
        return leaders.size();
    }

    void onLeading(SteppedNode node, long term) {
        Address earlier = leaders.putIfAbsent(term, node.address);
        check(
                earlier == null || earlier.equals(node.address),
                Rule.ONE_LEADER_PER_TERM,
                "term %d has two leaders",
                term);
        int index = commitTerms.size();
        while (index > 0 && commitTerms.get(index - 1) >= term) {
            index--;
        }
        if (earlier == null && index > 0 && index >= node.log().firstAppended()) {
            LogEntry stored = node.log().get(index);
            check(
                    stored != null && stored.term() == entries.get(index - 1).term(),
                    Rule.LEADER_HAS_COMMITTED_ENTRIES,
                    "%s leads term %d without the committed entry %d",
                    node.name,
                    term,
                    index);
        }
    }

    void onCommitted(SteppedNode node, CommittedEntry delivered) {
        String command = delivered.command() == null ? null : new String(delivered.command(), UTF_8);
        Entry entry = new Entry(delivered.term(), command, delivered.members());
        if (delivered.index() <= entries.size()) {
            Entry known = entries.get((int) delivered.index() - 1);
            check(
                    entry.equals(known),
                    Rule.SAME_COMMITTED_ENTRIES,
                    "%s applies %s at index %d instead of %s",
                    node.name,
                    entry,
                    delivered.index(),
                    known);
            return;
        }
        entries.add(entry);
        commitTerms.add(node.raft.currentTerm());
        if (command != null) {
            commands.add(command);
            check(
                    committed.add(command) && !refused.contains(command),
                    Rule.TRUE_WRITE_OUTCOME,
                    "%s was committed twice, or although it was refused",
                    command);
        }
    }

    /**
     * Checks the outcome of a write. Once a command is in {@link #commands}, it must appear in every later read and in
     * the final state of every node.
     */
    void onWriteOutcome(String command, Throwable error) {
        if (error == null) {
            check(
                    committed.contains(command),
                    Rule.TRUE_WRITE_OUTCOME,
                    "%s was acknowledged but not committed",
                    command);
        } else if (error instanceof NotLeaderException) {
            refused.add(command);
            check(!committed.contains(command), Rule.TRUE_WRITE_OUTCOME, "%s was refused but committed", command);
        }
    }

    /** Checks a read that began when {@link #commands} had {@code sizeAtStart} elements. */
    void onRead(SteppedNode node, int sizeAtStart, List<String> seen) {
        check(
                seen.size() >= sizeAtStart,
                Rule.NO_STALE_READ,
                "a read on %s saw %d of %d commands",
                node.name,
                seen.size(),
                sizeAtStart);
        check(
                seen.size() <= commands.size() && seen.equals(commands.subList(0, seen.size())),
                Rule.SAME_COMMITTED_ENTRIES,
                "a read on %s saw other commands than were committed",
                node.name);
    }

    void onStop(SteppedNode node, Throwable cause) {
        if (violation == null) {
            violation = new Violation(Rule.NO_UNEXPECTED_STOP, node.name + " stopped: " + cause, cause);
        }
    }

    @SuppressWarnings("AnnotateFormatMethod") // The module does not depend on Error Prone's annotations.
    void check(boolean holds, Rule rule, String format, Object... arguments) {
        if (!holds && violation == null) {
            violation = new Violation(rule, String.format(format, arguments), null);
        }
    }

    void throwIfViolated() {
        if (violation != null) {
            throw violation;
        }
    }
}
