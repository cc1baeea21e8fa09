package io.elastickv.jgroupsraft.internal.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jgroups.Address;
import org.jgroups.Header;
import org.jgroups.Message;
import org.jgroups.ObjectMessage;
import org.jgroups.View;
import org.jgroups.protocols.raft.AppendEntriesRequest;
import org.jgroups.protocols.raft.LogEntries;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The base class of the tests that reproduce defects of jgroups-raft. It provides up to five nodes, and a network that
 * delivers a message only when the test asks for it.
 */
@Timeout(60)
abstract class Scenario {

    /** A message that is in flight to one node. A multicast becomes one envelope for each receiver. */
    record Envelope(String from, String to, Message message) {
        boolean has(Class<? extends Header> type) {
            return message.getHeaders().values().stream().anyMatch(type::isInstance);
        }

        boolean isAboutElection() {
            return message.getHeader(RaftWire.ELECTION) != null;
        }

        boolean isAppendWithoutEntries() {
            return has(AppendEntriesRequest.class)
                    && (message.getObject() == null
                            || message.<LogEntries>getObject().size() == 0);
        }
    }

    @TempDir
    Path directory;

    SteppedNode a;
    SteppedNode b;
    SteppedNode c;
    SteppedNode d;
    SteppedNode e;

    private final Map<String, SteppedNode> nodes = new LinkedHashMap<>();
    private final List<Envelope> inFlight = new ArrayList<>();

    /** Starts the members A, B and so on, and makes A their leader. */
    void start(Variant variant, int size) throws Exception {
        List<String> names = List.of("A", "B", "C", "D", "E").subList(0, size);
        Random random = new Random(1);
        for (String name : names) {
            SteppedNode node = variant == Variant.STOCK
                    ? new StockNode(name, names, this::send, directory.resolve(name))
                    : new SafeNode(
                            name, names, this::send, from -> ((SafeNode) nodes.get(from)).disk.checkpoint, random);
            nodes.put(name, node);
            node.start();
        }
        a = nodes.get("A");
        b = nodes.get("B");
        c = nodes.get("C");
        d = nodes.get("D");
        e = nodes.get("E");
        installView();
        lead(a);
    }

    @AfterEach
    void stopNodes() throws IOException {
        for (SteppedNode node : nodes.values()) {
            node.stop();
        }
    }

    /** Restarts the node with a new address. If the node is running, it is stopped first. */
    void restart(SteppedNode node) throws Exception {
        node.stop();
        node.start();
        installView();
    }

    /** Gives all running nodes a view that contains all of them. */
    void installView() {
        List<Address> view = Arrays.stream(running()).map(node -> node.address).toList();
        Arrays.stream(running()).forEach(node -> node.see(view));
    }

    /** Makes a node the leader of all running nodes, and lets the followers catch up. */
    void lead(SteppedNode leader) {
        elect(leader, running());
        settle(running());
    }

    /**
     * Drops all messages in flight, and then makes {@code candidate} the leader with the votes of {@code voters}. The
     * new leader's first requests are left undelivered.
     */
    void elect(SteppedNode candidate, SteppedNode... voters) {
        dropAll();
        List<SteppedNode> present = new ArrayList<>(List.of(voters));
        present.add(candidate);
        // Each attempt raises the candidate's term. A candidate whose term is far behind therefore needs several
        // attempts before its term is higher than the voters' terms.
        int rounds = 0;
        do {
            candidate.campaign(() -> exchange(Envelope::isAboutElection, present));
            exchange(Envelope::isAboutElection, present);
            inFlight.removeIf(Envelope::isAboutElection);
        } while (!candidate.raft.isLeader() && ++rounds < 5);
        assertThat(candidate.raft.isLeader()).as("%s leads", candidate.name).isTrue();
    }

    /** Writes on the leader, and lets only the given followers store the command and learn of its commit. */
    void commit(String command, SteppedNode leader, SteppedNode... followers) {
        CompletableFuture<?> write = leader.write(command);
        settle(Stream.concat(Stream.of(leader), Stream.of(followers)).toArray(SteppedNode[]::new));
        assertThat(write).isCompleted();
    }

    /** Removes and returns the messages that are in flight from one node to another. */
    List<Envelope> take(SteppedNode from, SteppedNode to) {
        return take(
                envelope -> envelope.from().equals(from.name) && envelope.to().equals(to.name));
    }

    void deliver(SteppedNode from, SteppedNode to) {
        deliver(take(from, to));
    }

    void deliver(List<Envelope> envelopes) {
        for (Envelope envelope : envelopes) {
            nodes.get(envelope.to()).receive(envelope.message());
        }
    }

    /**
     * Delivers the leader's pending messages to a follower, and then the follower's responses to the leader. Any
     * messages that the leader sends in reaction are left undelivered.
     */
    void roundTrip(SteppedNode leader, SteppedNode follower) {
        deliver(leader, follower);
        deliver(follower, leader);
    }

    void dropAll() {
        inFlight.clear();
    }

    /** Lets the given nodes exchange messages and resend until nothing is left to do. Drops all other messages. */
    void settle(SteppedNode... connected) {
        for (int i = 0; i < 10; i++) {
            exchange(envelope -> true, List.of(connected));
            Stream.of(connected).forEach(SteppedNode::resend);
        }
        exchange(envelope -> true, List.of(connected));
        dropAll();
    }

    /**
     * Replaces the leader's pending messages to a follower with one request that carries the given range of the
     * leader's log. Raft allows a leader to send any range at any time. The test fixes the range because the original
     * and the corrected protocol would choose different ranges.
     */
    void sendRange(SteppedNode leader, SteppedNode follower, long first, long last) {
        leader.resend();
        Message model = take(leader, follower).stream()
                .filter(envelope -> envelope.has(AppendEntriesRequest.class))
                .reduce((earlier, later) -> later)
                .orElseThrow()
                .message();
        LogEntries entries = new LogEntries();
        leader.log().forEach((entry, index) -> entries.add(entry), first, last);
        Message request = new ObjectMessage(follower.address, entries).setSrc(leader.address);
        model.getHeaders().forEach(request::putHeader);
        long previousTerm = first == 1 ? 0 : leader.log().get(first - 1).term();
        send(request.putHeader(
                RaftWire.RAFT,
                new AppendEntriesRequest(
                        leader.address,
                        leader.raft.currentTerm(),
                        first - 1,
                        previousTerm,
                        leader.log().get(first).term(),
                        leader.raft.commitIndex())));
    }

    /** Ends all network faults, and checks that all working nodes apply the given commands and then a new write. */
    void assertRecovers(String... expected) {
        List<SteppedNode> working =
                Stream.of(running()).filter(node -> !node.hasFailed()).toList();
        List<Address> view = working.stream().map(node -> node.address).toList();
        working.forEach(node -> node.raft.handleView(View.create(view.get(0), 2, view)));
        for (int i = 0; i < 100; i++) {
            working.forEach(node -> node.passTime(Duration.ofMillis(50)));
            exchange(envelope -> true, working);
        }
        SteppedNode leader = working.stream()
                .filter(node -> node.raft.isLeader())
                .findFirst()
                .orElseThrow();
        commit("recovered", leader, working.toArray(SteppedNode[]::new));
        List<String> all =
                Stream.concat(Stream.of(expected), Stream.of("recovered")).toList();
        for (SteppedNode node : working) {
            CompletableFuture<List<String>> read = node.read();
            exchange(envelope -> true, working);
            assertThat(read).as("a read on %s", node.name).isCompletedWithValue(all);
        }
    }

    static boolean succeeded(CompletableFuture<?> result) {
        return result.isDone() && !result.isCompletedExceptionally();
    }

    /** Delivers the chosen messages between the given nodes until these nodes send no more such messages. */
    void exchange(Predicate<Envelope> chosen, List<SteppedNode> connected) {
        List<String> names = connected.stream().map(node -> node.name).toList();
        for (int i = 0; i < 100; i++) {
            List<Envelope> next = take(chosen.and(sent -> names.contains(sent.from()) && names.contains(sent.to())));
            if (next.isEmpty()) {
                return;
            }
            deliver(next);
        }
        throw new IllegalStateException("The nodes never stopped exchanging messages.");
    }

    private List<Envelope> take(Predicate<Envelope> chosen) {
        List<Envelope> taken = inFlight.stream().filter(chosen).toList();
        inFlight.removeIf(chosen);
        return taken;
    }

    private void send(Message message) {
        String from = SteppedNode.nameOf(message.getSrc());
        for (String to : nodes.keySet()) {
            boolean addressed = message.getDest() == null
                    ? !(to.equals(from) && message.isFlagSet(Message.TransientFlag.DONT_LOOPBACK))
                    : to.equals(SteppedNode.nameOf(message.getDest()));
            if (addressed) {
                inFlight.add(new Envelope(from, to, message));
            }
        }
    }

    private SteppedNode[] running() {
        return nodes.values().stream().filter(SteppedNode::isRunning).toArray(SteppedNode[]::new);
    }
}
