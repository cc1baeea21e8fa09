package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeySlot;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.Readiness;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.SimulatedBuilder;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.files.DiskActivity;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogLimits;
import io.elastickv.embedded.internal.memory.MemoryGuard;
import io.elastickv.embedded.internal.memory.SimulatedMemory;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.node.NodeInspection;
import io.elastickv.embedded.internal.node.ShardHealth;
import io.elastickv.embedded.internal.raft.contract.StateMachine;
import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.replicas.replica.NodeParts;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.routing.Completion;
import io.elastickv.embedded.internal.routing.LeasedReads;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.simulation.RouterReads;
import io.elastickv.embedded.internal.simulation.process.MemoryFiles;
import io.elastickv.embedded.internal.simulation.process.SimulatedProcess;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** One process of the simulated application, which starts a node through the public builder. */
final class Instance extends SimulatedProcess {
    private static final Bytes KEY = Bytes.utf8("key");

    final Life life;

    /** Determines the host name and the address, and remains in a restart. */
    final int number;

    final Machine machine;
    final MeetingPlaceWait wait;

    /** Overrides the settings of the life. */
    Consumer<Elastickv> settings;

    /** Null until the builder has returned. */
    @Nullable
    ElastickvNode node;

    SimulatedDatabase.Fault databaseFault = SimulatedDatabase.Fault.NONE;

    /** How much longer each call to the meeting place takes than for the other instances. */
    long databaseDelayNanos;

    /** The time at which the last faulty call to the meeting place ends. */
    long impairedUntilNanos = Long.MIN_VALUE / 2;

    boolean stopping;
    long clockJumpMillis;

    /** Whether nothing more reaches the write-ahead log's file. */
    boolean diskHangs;

    /** The operations on the log's files, and whether a hanging disk has left one of them unfinished. */
    private @Nullable DiskActivity logActivity;

    private boolean writeHangs;

    /** Why the last readiness probe has failed, or null. */
    @Nullable
    String unreadiness = "the node has not started";

    /** Why the node did not start or has stopped serving, or null. */
    @Nullable
    String failure;

    /** Whether the node has told the application that it may need an operator. */
    boolean reportsOutage;

    /** Whether the node serves a second cluster in one of the ways that the manual describes. */
    boolean excused;

    /** Whether another instance has fenced the log and continues without this one. */
    boolean isTakenOver;

    /** The files as they were when the process ended. */
    @Nullable
    Path leftFiles;

    final List<String> warnings = new ArrayList<>();

    private final List<ClusterEvent> events = new ArrayList<>();
    private final SlowCopies copies = new SlowCopies(this);
    final VerdictCheck verdict = new VerdictCheck(this);

    /** When the process started, or was last paused or resumed. */
    long runsSinceNanos;

    private @Nullable RaftCore assembled;

    /** The answer to a survey that {@link Life.Bug#CUT_USES_AN_OLD_REPORT} repeats. */
    private byte @Nullable [] oldReport;

    Instance(Life life, int number, Machine machine, Path files, Consumer<Elastickv> settings) {
        super(
                life.network,
                "m" + number,
                files,
                life.clockShiftMillis + life.between(-life.maxClockErrorMillis, life.maxClockErrorMillis + 1),
                life.random.split());
        this.life = life;
        this.number = number;
        this.machine = machine;
        this.wait = life.pick(life.waits);
        this.runsSinceNanos = life.now();
        this.settings = settings;
        if (life.clocksDrift) {
            driftRandomly();
        }
    }

    static String endpointOf(int number) {
        return addressOf(number) + ":" + Elastickv.DEFAULT_PORT;
    }

    String endpoint() {
        return endpointOf(number);
    }

    String address() {
        return addressOf(number);
    }

    private static String addressOf(int number) {
        return "10.0." + number / 200 + "." + (1 + number % 200);
    }

    void start(SimulatedDatabase database, boolean storageless) {
        life.trace(this + " starts on " + machine);
        Elastickv builder = SimulatedBuilder.in(this)
                .address(address(), Elastickv.DEFAULT_PORT)
                .shards(life.shards);
        if (life.hasMeetingPlace) {
            builder.meetingPlace(database.connect(this)).backups(life.backupInterval, 2);
        }
        if (life.hasMeetingPlace && !storageless) {
            builder.waitForMeetingPlace(wait);
        }
        if (life.writesBackups) {
            builder.maxClusterVersion(4);
        } else if (life.recoversTogether) {
            builder.maxClusterVersion(5);
        }
        if (life.hasSmallWriteAheadLog) {
            SimulatedBuilder.withSmallLog(builder);
        }
        if (life.usesVolumes) {
            life.founding.configure(builder, number);
        } else {
            builder.disposable();
        }
        if (storageless && !life.instances.isEmpty() && life.hasOperator) {
            builder.seeds(life.instances.stream()
                    .map(other -> endpointOf(other.number))
                    .toList());
        }
        if (life.acceptsLoss && !life.usesVolumes) {
            builder.acceptLossAutomatically();
        }
        if (life.generatesSecret) {
            builder.generateSharedSecret();
        }
        if (life.leaseReads) {
            builder.leaseReads();
        }
        if (life.namesMachines) {
            builder.name(hostName());
        }
        if (storageless) {
            builder.storageless();
        } else if (life.fixesDirectories) {
            builder.dataDirectory(temporaryDirectory().resolve("data"));
        }
        if (!machine.zone().isEmpty()) {
            builder.zone(machine.zone());
        }
        settings.accept(builder);
        soon(() -> {
            try {
                node = builder.start();
                node.cluster().subscribe(this::onEvent);
            } catch (IllegalStateException e) {
                life.trace(this + " does not start: " + e);
                failure = e.getMessage();
            }
        });
    }

    private void onEvent(ClusterEvent event) {
        events.add(event);
        life.checks.published(this, event);
        if (event instanceof ClusterEvent.NodeFailed failed) {
            failure = failed.reason();
        } else if (event instanceof ClusterEvent.MajorityLost || event instanceof ClusterEvent.MajorityRestored) {
            reportsOutage = event instanceof ClusterEvent.MajorityLost;
        }
    }

    <E extends ClusterEvent> List<E> events(Class<E> type) {
        return events.stream().filter(type::isInstance).map(type::cast).toList();
    }

    /** Makes a blocking call in this process for a script, and passes its result or exception on. */
    <T> T ask(Function<ElastickvNode, T> call) {
        life.awaitClosely(() -> node != null || failure != null);
        assertThat(node).as(failure).isNotNull();
        CompletableFuture<T> result = CompletableFuture.supplyAsync(() -> call.apply(node), this::soon);
        for (int millis = 1; !result.isDone(); millis++) {
            assertThat(millis).as("a call on %s does not end", this).isLessThan(500);
            life.threads.sleep(millis * MILLI);
        }
        try {
            return result.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof AssertionError failed) {
                throw failed;
            }
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }

    void tell(Consumer<ElastickvNode> call) {
        ask(own -> {
            call.accept(own);
            return true;
        });
    }

    /** Writes the key that the scripts use. The blocking store would park its thread outside the simulation. */
    void write(String value) {
        tell(own -> join(own.asyncStore().put(KEY, Bytes.utf8(value))));
    }

    VersionedValue entry() {
        return ask(own -> join(own.asyncStore().get(KEY))).orElseThrow();
    }

    String read() {
        return entry().value().toUtf8();
    }

    /** Starts a read, and returns whether the calling thread has answered it. Must be called in this process. */
    boolean readsAtOnce(Bytes key) {
        return RouterReads.start(
                (EmbeddedNode) node,
                KeySlot.of(key),
                new Query.Get(key.toByteArray()),
                Completion.of(result -> {}, refusal -> {}));
    }

    String clusterId() {
        return ask(own -> own.cluster().clusterId());
    }

    List<String> members() {
        return ask(own -> own.cluster().nodes()).stream()
                .filter(NodeInfo::member)
                .map(NodeInfo::name)
                .toList();
    }

    /** Returns the voters of each shard. */
    List<List<String>> replicas() {
        return ask(own -> own.cluster().shards()).stream()
                .map(ShardInfo::replicas)
                .toList();
    }

    Readiness readiness() {
        return ask(own -> own.cluster().readiness(own.name(), Duration.ofSeconds(1)));
    }

    void awaitReady() {
        tell(own -> own.awaitReady(Duration.ofSeconds(60)));
    }

    /** Waits until the node gives a reason with all these parts for not being ready. */
    void awaitProblem(String... parts) {
        life.eventually(() -> assertThatThrownBy(() -> tell(own -> own.awaitReady(Duration.ofNanos(1))))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContainingAll(parts));
    }

    /** Runs the platform's readiness probe. */
    void probe() {
        if (node != null && !isPaused()) {
            soon(() -> {
                try {
                    node.awaitReady(Duration.ofNanos(1));
                    unreadiness = null;
                    life.readyZones.add(machine.zone());
                } catch (UnavailableException e) {
                    unreadiness = e.getMessage();
                }
            });
        }
    }

    /** Asks the application to end, and kills the process after the platform's grace period. */
    void stop() {
        stop(null);
    }

    /**
     * Stops an application that prepares its node for the stop, and then needs some time for its last requests.
     *
     * @param requestNanos that time, or null if the application only closes the node
     */
    void stop(@Nullable Long requestNanos) {
        if (stopping) {
            return;
        }
        life.trace(this + " stops");
        stopping = true;
        life.faults.stopped();
        Runnable close = () -> {
            if (node != null) {
                node.close();
            }
            endStop();
        };
        if (requestNanos == null || node == null) {
            soon(close);
        } else {
            soon(() -> node.prepareToStop(Duration.ZERO));
            after(requestNanos, close);
        }
        after(5 * SECOND, () -> life.onMoment.accept(Moment.STOP_IS_LATE, this));
        after(24 * SECOND, () -> {
            life.hasLateStop |= life.instances.contains(this);
            life.onMoment.accept(Moment.STOP_IS_LATE, this);
        });
        life.threads.time.after(30 * SECOND, this::endStop);
    }

    /** Kills the process as a part of its regular stop, which justifies no loss. */
    void endStop() {
        if (!isDead()) {
            exit();
            life.downtime.disturbed();
            life.onMoment.accept(Moment.END_OF_STOP, this);
        }
    }

    /** Ends the process at once. */
    void end() {
        if (!isDead()) {
            life.faults.strike(this);
            if (failure == null) {
                life.downtime.disturbed();
            }
            exit();
        }
    }

    private void exit() {
        life.trace(this + " ends");
        leftFiles = MemoryFiles.create(temporaryDirectory());
        life.instances.remove(this);
        kill(life.chance(2));
        if (node instanceof EmbeddedNode running && running.storage() != null) {
            NodeInspection.unlock(running);
        }
    }

    @Override
    public void setPaused(boolean pauses) {
        if (pauses != isPaused()) {
            life.trace(this + (pauses ? " pauses" : " continues"));
            runsSinceNanos = life.now();
            life.faults.strike(this);
            super.setPaused(pauses);
        }
    }

    /** Returns whether the process is paused, or has a faulty connection to the meeting place. */
    boolean isImpaired() {
        return isPaused() || databaseFault != SimulatedDatabase.Fault.NONE || impairedUntilNanos > life.now();
    }

    /** Returns whether the process has been running and reaching the meeting place for as long as a roll call lasts. */
    boolean isHealthy() {
        return !isPaused()
                && failure == null
                && !stopping
                && life.now() - Math.max(runsSinceNanos, impairedUntilNanos) > 6 * SECOND;
    }

    @Override
    public <T> T adapt(Class<T> type, T part) {
        if (part instanceof NodeParts.Ports ports) {
            assembled = ports.core();
            if (life.hasLargeShards) {
                assembled.limitReplays(() -> 0);
            }
            return type.cast(new NodeParts.Ports(
                    ports.core(),
                    life.messages.observe(this, ports.transport()),
                    life.keyLeases.adapt(observed(ports.machine())),
                    ports.snapshots(),
                    ports.listener()));
        } else if (part instanceof ShardHealth.Patience && life.bug == Life.Bug.VERDICT_COMES_LATE) {
            return type.cast(new ShardHealth.Patience(7 * SECOND));
        } else if (part instanceof DiskActivity activity) {
            logActivity = activity;
            writeHangs = false;
        } else if (part instanceof LeasedReads.Limit) {
            return type.cast(life.keyLeases.limit);
        } else if (part instanceof ShardHost && life.bug == Life.Bug.COMMIT_DOES_NOT_WAIT) {
            assembled.withheldCommits().limitWith(stored -> stored);
        }
        return part instanceof LogLimits ? type.cast(life.logLimits) : part;
    }

    private StateMachine observed(StateMachine real) {
        Consumer<ShardStateMachine> observer = life.afterApply;
        return observer == null
                ? real
                : KeyLeaseFaults.proxy(StateMachine.class, (unused, method, arguments) -> {
                    Object result = method.invoke(real, arguments);
                    if (method.getName().equals("apply")) {
                        observer.accept((ShardStateMachine) real);
                    }
                    return result;
                });
    }

    @Override
    protected void sendRequest(
            int method, byte[] payload, long timeoutNanos, RpcCallback callback, Consumer<RpcCallback> network) {
        if (life.keyLeases.intercepts(this, method, payload, callback, network)) {
            return;
        }
        RpcFailure planned = life.cacheRequestFailure;
        if (planned != null
                && (method == RpcMethods.CACHE_ROOM
                        || method == RpcMethods.KEY_USES
                        || method == RpcMethods.KEY_READS)) {
            soon(() -> callback.failure(planned));
            return;
        }
        if (life.messages.failingMethods.contains(method)) {
            soon(() -> callback.failure(RpcFailure.NOT_SENT));
            return;
        }
        if (method == RpcMethods.SNAPSHOT_OPEN && life.copyNanos > 0) {
            copies.open(payload, () -> network.accept(callback));
            return;
        }
        if (method == RpcMethods.MEMBER) {
            life.messages.aboutMembers.merge(this, 1, Integer::sum);
        }
        life.messages.waitProbes += method == RpcMethods.WAIT_CAUSE ? 1 : 0;
        life.messages.indexQueries += method == RpcMethods.INDEX_QUERY ? 1 : 0;
        life.messages.aboutLeases += method == RpcMethods.NODE_LEASE ? 1 : 0;
        if (method == RpcMethods.LOG_SURVEY && life.chance(20)) {
            // Few calls would otherwise coincide with a cut.
            life.traffic.callSoon(this);
        }
        if (method != RpcMethods.LOG_SURVEY || life.bug != Life.Bug.CUT_USES_AN_OLD_REPORT) {
            network.accept(callback);
            return;
        }
        network.accept(RpcCallback.of(
                report -> {
                    if (oldReport == null || life.chance(10)) {
                        oldReport = new byte[report.remaining()];
                        report.get(oldReport);
                    }
                    callback.success(ByteBuffer.wrap(oldReport));
                },
                callback::failure));
    }

    @Override
    protected void afterTask() {
        if (!diskHangs) {
            super.afterTask();
        }
        if (logActivity != null && writeHangs != (diskHangs && hasLogWrites())) {
            writeHangs = !writeHangs;
            if (writeHangs) {
                logActivity.begin();
            } else {
                logActivity.end();
            }
        }
    }

    @Override
    public MemoryGuard newMemoryGuard(String name, StorageKind engine, @Nullable Long limitBytes) {
        return life.capacityBytes == 0
                ? super.newMemoryGuard(name, engine, limitBytes)
                : SimulatedMemory.limited(name, life.capacityBytes, this::storedBytes);
    }

    long storedBytes() {
        long bytes = node == null
                ? 0
                : NodeInspection.shards(node).values().stream()
                        .map(shard -> shard.stateMachine().store())
                        .mapToLong(store -> store.dataBytes() + 128 * store.size())
                        .sum();
        life.peakBytes = Math.max(life.peakBytes, bytes);
        return bytes;
    }

    @Override
    public long wallMillis() {
        return super.wallMillis()
                + clockJumpMillis
                - (life.bug == Life.Bug.FENCE_HAS_ONE_CLOCK ? (life.now() - awakeNanos()) / MILLI : 0);
    }

    @Override
    public String bootId() {
        return life.bug == Life.Bug.RULE_COUNTS_VOTERS ? hostName() : machine.name();
    }

    @Override
    public String toString() {
        return hostName();
    }
}
