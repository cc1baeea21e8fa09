package io.elastickv.jgroupsraft.internal.protocol;

import io.elastickv.embedded.internal.engine.CommittedEntry;
import io.elastickv.embedded.internal.engine.RaftStatus;
import io.elastickv.embedded.internal.files.FaultyFiles;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Append;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Received;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.jgroups.Message;
import org.jgroups.protocols.raft.Log;
import org.jgroups.protocols.raft.LogEntry;
import org.jgroups.protocols.raft.RAFT;

/** Five nodes with the safe protocol on virtual time, and a faulty network between them. Runs on one thread. */
final class SimulatedCluster {
    static final List<String> NAMES = List.of("A", "B", "C", "D", "E");

    private static final int TICK_MILLIS = 50;
    private static final boolean TRACE = Boolean.getBoolean("simulation.trace");

    private record Event(long millis, long sequence, Runnable action) {}

    /** A node whose steps and background work are events of the simulation. */
    final class Node extends SafeNode {
        long pausedUntil;
        private boolean stepIsScheduled;

        Node(String name, List<String> founders) {
            super(name, founders, SimulatedCluster.this::send, source -> node(source).disk.checkpoint, random);
        }

        /**
         * Schedules the node's next protocol step after a short delay. The delay lets messages and calls accumulate, so
         * that one step often handles several of them.
         */
        @Override
        void step() {
            if (!stepIsScheduled) {
                stepIsScheduled = true;
                after(Math.max(random.nextInt(4), pausedUntil - now), this::stepNow);
            }
        }

        private void stepNow() {
            stepIsScheduled = false;
            if (!isRunning()) {
                return;
            }
            nanos = now * 1_000_000;
            bug.beforeStep(this);
            safeRaft().step();
            if (disk.hasCrashed()) {
                count("crash during a write");
                crash(FaultyFiles.Unsynced.SOME);
            } else if (hasFailed()) {
                checker.onStop(this, safeRaft().failure());
            } else if (raft.processingQueueSize() > 0) {
                step();
            }
        }

        void boot() {
            trace("start " + name);
            try {
                start();
            } catch (Exception e) {
                checker.onStop(this, e);
            }
        }

        void crash(FaultyFiles.Unsynced unsynced) {
            trace("crash " + name);
            disk.cutPower(unsynced);
            try {
                stop();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        void createProtocols(Log openLog) {
            bug.beforeStart(openLog);
            super.createProtocols(openLog);
        }

        @Override
        Object intercept(Log log, Method method, Object[] arguments) throws Throwable {
            return bug.skipsLogCall(method.getName(), arguments) ? log : super.intercept(log, method, arguments);
        }

        @Override
        public void inBackground(Runnable work) {
            RAFT owner = raft;
            after(random.nextInt(300), () -> {
                if (isRunning() && raft.equals(owner)) {
                    work.run();
                    step();
                }
            });
        }

        @Override
        public RecordedState.Checkpoint fetch(String source) {
            boolean works = node(source).isRunning() && !isCut(source, name) && !chance(lossRate);
            count(works ? "snapshot transfer" : "failed snapshot transfer");
            return works ? super.fetch(source) : RecordedState.Checkpoint.NONE;
        }

        @Override
        public void beforeApply(CommittedEntry entry) {
            checker.onCommitted(this, entry);
        }

        @Override
        public void statusChanged(RaftStatus status) {
            trace(name + " " + status);
            if (status.leading()) {
                checker.onLeading(this, status.term());
            }
        }
    }

    final SimulationChecker checker = new SimulationChecker();
    final List<Node> nodes = new ArrayList<>();
    final Map<String, Integer> counts = new TreeMap<>();
    final Random random;

    /** The probabilities that a message is lost, duplicated, delayed, or loses its last entries. */
    double lossRate;

    double duplicationRate;
    double delayRate;
    double shorteningRate;
    int maxDelayMillis;

    private final PlantedBug bug;
    private final Set<String> cutLinks = new HashSet<>();
    private final Queue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::millis).thenComparingLong(Event::sequence));
    private long now;
    private long sequence;

    /** Starts the nodes. The nodes that are not founders run as learners. */
    SimulatedCluster(Random random, int founders, PlantedBug bug) {
        this.random = random;
        this.bug = bug;
        NAMES.forEach(name -> nodes.add(new Node(name, NAMES.subList(0, founders))));
        for (Node node : nodes) {
            node.boot();
            tick(node);
        }
    }

    Node node(String name) {
        return nodes.get(NAMES.indexOf(name));
    }

    List<Node> running() {
        return nodes.stream().filter(Node::isRunning).toList();
    }

    long now() {
        return now;
    }

    /** Returns a number that differs between two runs if their events differ. */
    long fingerprint() {
        return 31 * sequence + random.nextLong();
    }

    boolean chance(double probability) {
        return random.nextDouble() < probability;
    }

    void count(String what) {
        counts.merge(what, 1, Integer::sum);
    }

    void after(long millis, Runnable action) {
        events.add(new Event(now + millis, sequence++, action));
    }

    /** Runs the events of the next {@code millis} milliseconds, and throws if an event breaks a rule. */
    void run(long millis) {
        long end = now + millis;
        while (events.element().millis() <= end) {
            Event event = events.remove();
            now = event.millis();
            event.action().run();
            checker.throwIfViolated();
        }
        now = end;
    }

    void cut(String from, String to) {
        cutLinks.add(from + to);
    }

    boolean isCut(String from, String to) {
        return cutLinks.contains(from + to);
    }

    void restoreLinks() {
        cutLinks.clear();
    }

    void trace(String text) {
        if (TRACE) {
            System.out.println(now + " " + text);
        }
    }

    private void tick(Node node) {
        node.step();
        after(TICK_MILLIS, () -> tick(node));
    }

    private void send(Message message) {
        Node from = node(SteppedNode.nameOf(message.getSrc()));
        Node to = node(SteppedNode.nameOf(message.getDest()));
        if (isCut(from.name, to.name) || chance(lossRate)) {
            return;
        }
        Received sent = RaftWire.decode(message);
        do {
            Received copy = chance(shorteningRate) ? shorten(sent) : sent;
            after(1 + random.nextInt(chance(delayRate) ? maxDelayMillis : 10), () -> {
                if (to.isRunning() && to.address.equals(message.getDest())) {
                    if (TRACE) {
                        trace(from.name + " > " + to.name + " term " + copy.term() + " " + copy.body());
                    }
                    to.receive(RaftWire.encode(to.address, bug.distort(copy, from, to))
                            .setSrc(copy.from()));
                }
            });
        } while (chance(duplicationRate));
    }

    /**
     * Removes the last entries from a message. The effect is the same as if the leader had sent the entries in two
     * messages and the second message had been lost.
     */
    private Received shorten(Received message) {
        if (message.body() instanceof Append append && append.entries().size() > 1) {
            List<LogEntry> kept = append.entries()
                    .subList(0, random.nextInt(1, append.entries().size()));
            return withBody(
                    message,
                    new Append(append.prevIndex(), append.prevTerm(), kept, append.commitIndex(), append.round()));
        }
        return message;
    }

    static Received withBody(Received message, RaftMessage body) {
        return new Received(message.from(), message.sender(), message.clusterId(), message.term(), body);
    }
}
