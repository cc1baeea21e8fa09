package io.elastickv.jgroupsraft.internal.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.engine.CommittedEntry;
import io.elastickv.embedded.internal.engine.RaftStatus;
import io.elastickv.embedded.internal.engine.ReplicatedState;
import io.elastickv.embedded.internal.engine.SnapshotPoint;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Received;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jgroups.Address;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.protocols.raft.InMemoryLog;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.jgroups.stack.Protocol;
import org.jgroups.util.ExtendedUUID;
import org.jgroups.util.Util;

/** Runs nodes on virtual time without threads. Every message is serialized, and passes a filter that a test sets. */
final class SteppedGroup {

    /** Decides whether a message is lost. */
    interface Filter {
        boolean drops(Node from, Node to, RaftMessage body);
    }

    /** What survives a restart: the log, the storage ID and the checkpoint. */
    final class Directory extends InMemoryLog {
        private final Map<Long, LogEntry> entries = new LinkedHashMap<>();
        private final long storageId = random.nextLong();
        private long first;
        private long last;
        SnapshotPoint point = SnapshotPoint.NONE;
        List<String> checkpoint = List.of();
        int syncs;

        @Override
        public long append(long index, LogEntries appended) {
            syncs++;
            appended.forEach(entry -> entries.put(++last, entry));
            return last;
        }

        @Override
        public LogEntry get(long index) {
            return index < first || index > last ? null : entries.get(index);
        }

        @Override
        public void truncate(long index) {
            first = index;
        }

        @Override
        public void reinitializeTo(long index, LogEntry entry) {
            entries.put(index, entry);
            first = last = index;
        }

        @Override
        public void deleteAllEntriesStartingFrom(long index) {
            last = index - 1;
        }

        @Override
        public long firstAppended() {
            return first;
        }

        @Override
        public long lastAppended() {
            return last;
        }

        @Override
        public long sizeInBytes() {
            return 100 * (last - first);
        }
    }

    /**
     * One simulated node process. The node's replicated state is the list of the commands that the node has applied.
     */
    final class Node implements ReplicatedState {
        final String name;
        final Directory directory;
        final Address address;
        final SafeRaft raft = new SafeRaft();
        final SafeElection election = new SafeElection();
        final List<String> applied;
        final List<String> outcomes = new ArrayList<>();
        final Deque<Runnable> installations = new ArrayDeque<>();
        boolean reportsProgress = true;
        boolean installsSnapshots = true;
        long roomBytes = Long.MAX_VALUE;
        SnapshotPoint position;

        private Node(String name, Directory directory) {
            this.name = name;
            this.address = new ExtendedUUID(random.nextLong(), random.nextLong())
                    .put(SafeRaft.raft_id_key, name.getBytes(UTF_8));
            this.directory = directory;
            this.applied = new ArrayList<>(directory.checkpoint);
            this.position = directory.point;
        }

        void propose(String command) {
            raft.propose(raft.status().term(), command.getBytes(UTF_8), command);
        }

        @Override
        public SnapshotPoint startingPoint() {
            return directory.point;
        }

        @Override
        public void committed(List<CommittedEntry> entries) {
            for (CommittedEntry entry : entries) {
                if (entry.index() != position.index() + 1) {
                    throw new AssertionError("Entry " + entry.index() + " follows entry " + position.index());
                }
                position = new SnapshotPoint(entry.index(), entry.term(), entry.members());
                if (entry.command() != null) {
                    applied.add(new String(entry.command(), UTF_8));
                }
                if (entry.proposal() != null) {
                    outcomes.add("applied " + entry.proposal());
                }
            }
            if (reportsProgress) {
                raft.applied(position.index());
            }
        }

        @Override
        public boolean takeRoom(long bytes) {
            return bytes <= roomBytes;
        }

        @Override
        public void notProposed(Object proposal) {
            outcomes.add("refused " + proposal);
        }

        @Override
        public void outcomeUnknown(Object proposal) {
            outcomes.add("unknown " + proposal);
        }

        @Override
        public void statusChanged(RaftStatus status) {}

        @Override
        public CompletableFuture<Long> checkpoint() {
            directory.point = position;
            directory.checkpoint = List.copyOf(applied);
            return CompletableFuture.completedFuture(position.index());
        }

        @Override
        public CompletableFuture<SnapshotPoint> installSnapshot(String source, long minIndex) {
            CompletableFuture<SnapshotPoint> result = new CompletableFuture<>();
            Directory from = node(source).directory;
            SnapshotPoint point = from.point;
            List<String> content = from.checkpoint;
            installations.add(() -> {
                if (point.index() < minIndex) {
                    result.completeExceptionally(new IOException("The checkpoint is too old."));
                    return;
                }
                position = directory.point = point;
                directory.checkpoint = content;
                applied.clear();
                applied.addAll(content);
                result.complete(point);
            });
            return result;
        }

        @Override
        public void failed(Throwable cause) {
            throw new AssertionError("Node " + name + " has failed", cause);
        }

        @Override
        public String toString() {
            return name + ": " + raft.status() + ", " + raft.electionProblem();
        }
    }

    private static final long TICK_NANOS = 10_000_000;

    final List<Node> nodes = new ArrayList<>();
    final List<RaftMessage> delivered = new ArrayList<>();
    Filter filter = (from, to, body) -> false;

    private final Random random = new Random(1);
    private final Deque<Message> network = new ArrayDeque<>();
    private final List<String> founders;
    private long nanos;

    SteppedGroup(String... founders) {
        this.founders = List.of(founders);
    }

    /** Returns a group in which all founders run and the first founder leads. */
    static SteppedGroup started(String... founders) {
        SteppedGroup group = new SteppedGroup(founders);
        group.founders.forEach(group::start);
        group.runUntil(() -> group.nodes.stream().allMatch(node -> node.position.index() > 0));
        return group;
    }

    /** Starts a node with an empty directory. */
    Node start(String name) {
        return start(name, new Directory());
    }

    Node start(String name, Directory directory) {
        Node node = new Node(name, directory);
        node.raft.raftId(name).members(founders).setAddress(node.address);
        node.raft
                .attach(directory, directory.storageId, node)
                .clock(() -> nanos, random)
                .manual(true);
        node.raft.setDownProtocol(node.election);
        node.election.raft(node.raft).setUpProtocol(node.raft).setDownProtocol(new Protocol() {
            @Override
            public Object down(Message message) {
                return network.add(message.setSrc(node.address));
            }
        });
        node.raft.start();
        nodes.add(node);
        installView();
        return node;
    }

    /** Stops a node, and returns its directory. */
    Directory stop(String name) {
        Node node = node(name);
        nodes.remove(node);
        node.raft.stop();
        installView();
        return node.directory;
    }

    Node node(String name) {
        return nodes.stream().filter(node -> node.name.equals(name)).findFirst().orElseThrow();
    }

    List<Node> leaders() {
        return nodes.stream().filter(node -> node.raft.status().leading()).toList();
    }

    Node awaitLeader() {
        runUntil(() -> leaders().size() == 1);
        return leaders().get(0);
    }

    /** Commits a command on the leader. */
    void write(String command) {
        Node leader = awaitLeader();
        leader.propose(command);
        runUntil(() -> leader.outcomes.contains("applied " + command));
    }

    /** Runs until the future is done, and returns the future. */
    <T> CompletableFuture<T> finish(CompletableFuture<T> future) {
        runUntil(future::isDone);
        return future;
    }

    void runUntil(BooleanSupplier condition) {
        settle();
        for (int ticks = 0; !condition.getAsBoolean(); ticks++) {
            if (ticks == 1_000) {
                throw new AssertionError("The condition is false after 10 virtual seconds: " + nodes);
            }
            nanos += TICK_NANOS;
            settle();
        }
    }

    void runFor(Duration duration) {
        long end = nanos + duration.toNanos();
        runUntil(() -> nanos >= end);
    }

    /** Moves the clock without running any node, as a pause of the whole machine does. */
    void pause(Duration duration) {
        nanos += duration.toNanos();
    }

    /** Delivers messages until none is left, without moving the clock. */
    void settle() {
        do {
            while (!network.isEmpty()) {
                deliver(network.remove());
            }
            for (Node node : nodes) {
                if (node.installsSnapshots && !node.installations.isEmpty()) {
                    node.installations.remove().run();
                }
                node.raft.step();
            }
        } while (!network.isEmpty());
    }

    static Message copyThroughBytes(Message message) {
        try {
            var bytes = Util.messageToByteBuffer(message);
            return Util.messageFromByteBuffer(bytes.getArray(), bytes.getOffset(), bytes.getLength());
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    private void deliver(Message sent) {
        Node from = at(sent.getSrc());
        Node to = at(sent.getDest());
        Message message = copyThroughBytes(sent);
        Received content = RaftWire.decode(message);
        if (from != null && to != null && !filter.drops(from, to, content.body())) {
            delivered.add(content.body());
            to.election.up(message);
        }
    }

    private Node at(Address address) {
        return nodes.stream()
                .filter(node -> node.address.equals(address))
                .findFirst()
                .orElse(null);
    }

    private void installView() {
        List<Address> addresses = nodes.stream().map(node -> node.address).toList();
        nodes.forEach(node -> node.raft.handleView(new View(addresses.get(0), 1, addresses)));
    }
}
