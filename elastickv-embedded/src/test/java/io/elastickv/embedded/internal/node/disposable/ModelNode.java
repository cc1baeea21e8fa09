package io.elastickv.embedded.internal.node.disposable;

import static io.elastickv.embedded.internal.node.disposable.VirtualThreads.MILLI;
import static io.elastickv.embedded.internal.node.disposable.VirtualThreads.SECOND;

import io.elastickv.api.LostMajority;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.disposable.ClusterRecord.Instance;
import io.elastickv.embedded.internal.node.disposable.MeetingSimulation.Bug;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.model.Pair;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * One simulated process, with the real protocol on top of a model of {@link RunningNode} and {@link NodeDeployment}.
 */
final class ModelNode implements LocalNode {

    static final Duration HAND_OVER_TIMEOUT = Duration.ofSeconds(25);

    /** How long a node regards a silent peer as reachable. */
    private static final long SUSPICION_NANOS = SECOND;

    /** A data directory, which may outlast its process. */
    static final class Directory {
        final String name;
        final String id;
        ModelState state;

        Directory(String name, String id) {
            this.name = name;
            this.id = id;
        }
    }

    /** The last sign of life of a peer. {@code status} is null if the peer is in no cluster. */
    private record Heard(long nanos, Peer status, boolean leads) {}

    final Directory directory;
    final String name;
    final String memberId;
    final VirtualThreads.Program process;
    final ModelPlace.Link link;
    final MeetingLoop loop;

    /** Only nodes on the same side of a partition reach each other. */
    int side;

    /** The cluster to join, empty for any cluster, or null for none. */
    String target;

    boolean hasContacts;
    boolean held;
    boolean leads;
    boolean closing;

    /** The time since which this node has been able to win an election, or 0. */
    long candidateSince;

    /** The time at which the write that this node has accepted is committed, or 0 if there is no such write. */
    long writeDue;

    private final MeetingSimulation sim;
    private final long skewMillis;
    private final long oldDrainUntil;
    private final Map<String, Heard> heard = new TreeMap<>();
    private Stage stage = Stage.SERVING;
    private boolean gateIsClosed;
    private boolean ended;
    private boolean blocked;
    private long wholeNanos;
    private long impairedUntil;
    private int loadedWrite;
    private Pair outliving;
    private long outlivingSince;

    ModelNode(MeetingSimulation sim, Directory directory, long skewMillis) {
        this.sim = sim;
        this.directory = directory;
        this.name = directory.name;
        this.memberId = MemberId.of(name, directory.id);
        this.skewMillis = skewMillis;
        this.process = sim.threads.new Program();
        this.link = sim.place.new Link(this);
        this.wholeNanos = process.nanos();
        this.impairedUntil = process.nanos();
        this.oldDrainUntil = process.nanos() + (directory.state == null ? 0 : 30 * SECOND);
        this.hasContacts = directory.state != null;
        NodeConfig.Deployment settings = new NodeConfig.Deployment(
                true, link, Duration.ofSeconds(20), 2, sim.automatic, HAND_OVER_TIMEOUT, true, null);
        this.loop = new MeetingLoop(
                new Surroundings(this, settings, process, this::wallMillis, process),
                new RecordStore(link, link, process, this::wallMillis, "w" + sim.nextNumber()),
                directory.state != null,
                false);
    }

    long wallMillis() {
        return 1_800_000_000_000L + skewMillis + process.nanos() / MILLI;
    }

    ModelState state() {
        return directory.state;
    }

    boolean isActive() {
        return process.isAwake() && !ended;
    }

    boolean isInCluster() {
        return state() != null && !held;
    }

    boolean isMember() {
        return state() != null && directory.id.equals(state().members.get(name));
    }

    boolean mayServe() {
        return !held && !gateIsClosed && (loop.mayServe() || sim.bug == Bug.NODE_IGNORES_THE_FENCE);
    }

    /** Records that a pause or a faulty call may keep this node from the record until the given time. */
    void impairedUntil(long nanos) {
        impairedUntil = Math.max(impairedUntil, nanos);
    }

    boolean wasImpairedWithin(long nanos) {
        return process.nanos() - impairedUntil < nanos;
    }

    void hear(ModelNode peer) {
        Peer status = peer.isInCluster() ? new Peer(peer.directory.id, peer.stage) : null;
        heard.put(peer.name, new Heard(process.nanos(), status, peer.leads));
    }

    /** Runs the node's timers. */
    void tick() {
        heard.values().removeIf(last -> process.nanos() - last.nanos > SUSPICION_NANOS);
        loop.tick();
        if (!isInCluster() || standing().hasMajorities()) {
            wholeNanos = process.nanos();
        }
    }

    /** Returns whether the node has logged a loss, and would take an operator's command. */
    boolean reportsOutage() {
        return blocked || process.nanos() - wholeNanos >= 5 * SECOND;
    }

    void acceptLoss() {
        process.execute(() -> {
            try {
                loop.acceptLoss();
            } catch (IOException e) {
                sim.trace(this + " could not record the acceptance");
            }
        });
    }

    /** Closes the node as {@link NodeDeployment#handOver} does. */
    void close() {
        closing = true;
        process.execute(() -> {
            loop.closing();
            boolean dataIsNeeded = ended ? state() != null : !isSaved();
            process.await(loop.stop(dataIsNeeded), dataIsNeeded ? 0 : 2 * SECOND);
            sim.exit(this, dataIsNeeded);
        });
    }

    private boolean isSaved() {
        if (!isInCluster()) {
            return true;
        }
        CompletableFuture<Boolean> saved = loop.handOver().start();
        if (process.await(saved, HAND_OVER_TIMEOUT.toNanos()) && saved.join()) {
            return true;
        }
        if (!process.isDead()) {
            sim.checks.handOverFailed(this);
        }
        return false;
    }

    @Override
    public Instance self() {
        return new Instance(directory.id, name, "127.0.0.1:7800", true, false);
    }

    @Override
    public Standing standing() {
        ModelState state = state() == null ? new ModelState("") : state();
        Map<String, Peer> present = new TreeMap<>();
        Set<String> reached = new TreeSet<>();
        boolean seesLeader = false;
        if (state() != null) {
            present.put(name, new Peer(directory.id, stage));
        }
        for (Map.Entry<String, Heard> peer : heard.entrySet()) {
            if (peer.getValue().status != null) {
                present.put(peer.getKey(), peer.getValue().status);
                seesLeader |= peer.getValue().leads;
            }
        }
        present.forEach((peer, status) -> reached.add(MemberId.of(peer, status.id())));
        return new Standing(
                state.cluster,
                held,
                state.members,
                state.draining,
                present,
                new TreeSet<>(heard.keySet()),
                leads,
                state() == null || seesLeader || state.isMajority(reached));
    }

    @Override
    public void contact(Collection<Instance> instances) {
        hasContacts = true;
    }

    @Override
    public void join(String cluster) {
        target = cluster;
    }

    @Override
    public void listed(boolean latecomer) {}

    @Override
    public boolean isStillLoserOf(int group, Pair verdict) {
        return memberId.equals(verdict.partner()) && state().votersVersion <= verdict.version();
    }

    @Override
    public boolean mayHaveOldDrain() {
        return process.nanos() - oldDrainUntil < 0;
    }

    @Override
    public void stopJoining() {
        target = null;
    }

    @Override
    public String clusterToFound() {
        return "c" + directory.id;
    }

    @Override
    public boolean load(InputStream backup) throws IOException {
        byte[] bytes = backup.readAllBytes();
        if (bytes.length != Integer.BYTES) {
            return false;
        }
        loadedWrite = ByteBuffer.wrap(bytes).getInt();
        return true;
    }

    @Override
    public void found(long floorMillis) throws IOException {
        if (state() != null) {
            throw new IOException("the node has entered another cluster");
        }
        ModelState founded = new ModelState(clusterToFound());
        founded.branch = sim.nextNumber();
        founded.members.put(name, directory.id);
        founded.voters.add(memberId);
        founded.lastWrite = loadedWrite;
        founded.keyVersion = floorMillis * 1_000;
        held = true;
        directory.state = founded;
        sim.faults.atCriticalMoment(this);
        process.sleep(sim.between(0, 2 * SECOND));
    }

    @Override
    public void release() {
        held = false;
    }

    @Override
    public Map<Integer, Pair> pairs() {
        ModelState state = state();
        if (state.voters.size() != 2 || !state.voters.contains(memberId)) {
            return Map.of();
        }
        String partner = state.voters.stream()
                .filter(voter -> !voter.equals(memberId))
                .findAny()
                .orElseThrow();
        Pair pair = new Pair(state.votersVersion, memberId, partner, state.voters, false);
        if (sim.bug == Bug.VOTER_NEEDS_NO_VERDICT && !standing().hasMajorities()) {
            continueAlone(state.next());
        }
        return Map.of(0, pair);
    }

    @Override
    public void outlive(int group, Pair pair) {
        // The voter waits until its lease promise has expired, so only a later call can succeed.
        boolean hasWaited = pair.equals(outliving) && process.nanos() - outlivingSince >= SECOND;
        if (hasWaited && pair.equals(pairs().get(group))) {
            continueAlone(state().next());
        } else if (!pair.equals(outliving)) {
            outliving = pair;
            outlivingSince = process.nanos();
        }
    }

    private void continueAlone(ModelState next) {
        writeDue = 0;
        next.branch = sim.nextNumber();
        next.voters.retainAll(Set.of(memberId));
        next.votersVersion += 2;
        directory.state = next;
        sim.trace(this + " continues alone: " + next);
    }

    @Override
    public List<LostMajority> lostMajorities(Set<String> lost) {
        process.sleep(sim.between(MILLI, 100 * MILLI));
        List<ModelNode> left = survivors(lost);
        if (left == null) {
            return List.of();
        }
        return List.of(new LostMajority(
                "the catalog",
                List.copyOf(lost),
                left.stream().map(one -> one.name).findFirst(),
                0,
                Instant.EPOCH));
    }

    /** Returns the surviving voters, or null if they are a majority. Every member must answer or be named as lost. */
    private List<ModelNode> survivors(Set<String> lost) {
        List<ModelNode> reached = sim.cluster.sideOf(this);
        Set<String> ids = ModelCluster.ids(reached);
        if (!state().members.keySet().containsAll(lost)) {
            throw new UnavailableException("there is no such member");
        }
        state().members.forEach((member, id) -> {
            if (lost.contains(member) == ids.contains(MemberId.of(member, id))) {
                throw new UnavailableException("the member " + member + " is connected or does not answer");
            }
        });
        return state().isMajority(ids)
                ? null
                : reached.stream()
                        .filter(one -> state().voters.contains(one.memberId))
                        .toList();
    }

    @Override
    public void goOnWithout(Set<String> lost) {
        process.sleep(sim.between(MILLI, 100 * MILLI));
        List<ModelNode> left = survivors(lost);
        if (left != null && !left.isEmpty()) {
            ModelNode survivor = left.get(0);
            ModelState next = survivor.state().next();
            lost.forEach(member -> next.abandoned.add(state().members.get(member)));
            sim.checks.recovers(next);
            survivor.continueAlone(next);
        }
    }

    @Override
    public void drain(String member) {
        sim.cluster.request(this, next -> {
            if (next.members.containsKey(member)) {
                next.draining.add(member);
            }
        });
    }

    @Override
    public void stay() {
        sim.cluster.request(this, next -> next.draining.remove(name));
    }

    @Override
    public boolean isDisposable(String member) {
        return true;
    }

    @Override
    public boolean hasLeft(String member) {
        return state() != null && state().released.contains(member);
    }

    @Override
    public void enter(Stage next) {
        if (next == Stage.CLOSED) {
            process.sleep(sim.between(0, 300 * MILLI));
        } else {
            gateIsClosed = true;
            if (writeDue != 0 && sim.bug != Bug.NODE_SEALS_BEFORE_ITS_WRITES_END) {
                throw new UnavailableException("some writes are still in progress");
            }
        }
        stage = next;
        sim.trace(this + " enters " + next);
        sim.faults.atCriticalMoment(this);
    }

    @Override
    public Export export(Duration timeout) throws IOException {
        ModelNode leader = sim.cluster.leaderOf(this);
        if (leader == null) {
            throw new IOException("the group has no leader");
        }
        byte[] bytes = ByteBuffer.allocate(Integer.BYTES)
                .putInt(leader.state().lastWrite)
                .array();
        long takenMillis = wallMillis();
        process.sleep(sim.between(0, SECOND));
        return new Export() {
            @Override
            public long takenMillis() {
                return takenMillis;
            }

            @Override
            public long length() {
                return bytes.length;
            }

            @Override
            public InputStream open() {
                return new ByteArrayInputStream(bytes);
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public void reportBlocked(String reason) {
        blocked = reason != null;
    }

    @Override
    public void reportLoss(String description) {
        sim.trace(this + " reports a loss");
    }

    @Override
    public void fail(String reason) {
        if (!hasEnded()) {
            sim.trace(this + " fails: " + reason);
            ended = true;
            sim.faults.restartLater(this);
        }
    }

    @Override
    public boolean hasEnded() {
        return ended || process.isDead();
    }

    @Override
    public String toString() {
        return memberId;
    }
}
