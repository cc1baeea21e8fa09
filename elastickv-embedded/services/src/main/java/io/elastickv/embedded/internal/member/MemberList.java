package io.elastickv.embedded.internal.member;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterMember;
import io.elastickv.api.Condition;
import io.elastickv.api.PutOptions;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ShardCalls;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.member.MemberReply.Status;
import io.elastickv.embedded.internal.member.MemberRequest.Kind;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps this node in the stored {@link MemberTable}, and holds the node's copy of the table. Thread-safe.
 *
 * <p>Every change happens in a <em>round</em>, which reads the table, corrects it with a compare-and-set, and asks the
 * other members to read it. A node runs one round at a time, so its copy never goes back. Rounds run only when there is
 * a reason. In between, each member pings the next one, which reveals both a silent member and an outdated copy.
 */
final class MemberList {
    private static final Logger LOG = LoggerFactory.getLogger(MemberList.class);
    private static final long TICK_NANOS = 1_000_000_000L;
    private static final int SUSPICIOUS_PINGS = 5;

    private final NodeMembers.Host host;
    private final Store store;
    private final MemberLinks links;
    private final Consumer<MemberTable> observer;
    private final Map<String, String> attributes;
    private final Map<ClusterMember, Integer> unansweredPings = new ConcurrentHashMap<>();
    private final AtomicBoolean started = new AtomicBoolean();
    private volatile MemberTable table = MemberTable.EMPTY;
    private volatile boolean hasJoined;
    private volatile boolean closed;
    private volatile boolean lastRoundFailed;
    private volatile boolean owesAnnouncement;
    private volatile CompletableFuture<?> announcement = CompletableFuture.completedFuture(true);

    @GuardedBy("this")
    private @Nullable String id;

    @GuardedBy("this")
    private long sinceNanos;

    @GuardedBy("this")
    private boolean inRound;

    @GuardedBy("this")
    private @Nullable CompletableFuture<Boolean> nextRound;

    /** @param observer receives each new table from this node's first join on */
    MemberList(NodeMembers.Host host, MemberLinks links, Consumer<MemberTable> observer) {
        this.host = host;
        this.store = host.store().patient().evenIfFull();
        this.links = links;
        this.observer = observer;
        this.attributes = new ConcurrentHashMap<>(host.attributes());
        this.sinceNanos = store.nanoTime();
    }

    /** Returns a future that fails with the reason if the cluster cannot keep a list. */
    static CompletableFuture<Boolean> whenSupported(Store store) {
        return store.future(ShardCalls.<Boolean>since(
                ClusterFeature.MEMBERS, (requests, deadlineNanos, completion) -> completion.success(true)));
    }

    /** Returns this node's copy, which is empty until the node has joined. */
    MemberTable table() {
        return table;
    }

    boolean isClosed() {
        return closed || store.hasEnded();
    }

    synchronized boolean hasId(String memberId) {
        return memberId.equals(id) && !isClosed();
    }

    synchronized MemberSurvey.Identity identity() {
        if (id == null) {
            id = HexFormat.of().toHexDigits(store.scheduler().randomId());
        }
        return new MemberSurvey.Identity(new ClusterMember(host.name(), id, attributes), store.nanoTime() - sinceNanos);
    }

    void setAttribute(String name, String value) {
        if (!value.equals(attributes.put(name, value)) && started.get()) {
            refreshSoon();
        }
    }

    void start() {
        if (!started.get()) {
            refreshSoon();
        }
    }

    /** Stores this node's state. The future completes when the responsive members have read that state. */
    CompletableFuture<Boolean> publish() {
        return refresh().thenCompose(done -> announcement.thenApply(answers -> true));
    }

    CompletableFuture<Boolean> leave() {
        closed = true;
        return started.get() && store.isActive(ClusterFeature.MEMBERS)
                ? publish()
                : CompletableFuture.completedFuture(true);
    }

    /** Answers a request that is not a call. */
    CompletableFuture<MemberReply> answer(MemberRequest request) {
        MemberReply reply = Status.GONE.reply();
        if (isClosed() || !(host.storesData() || started.get())) {
            return CompletableFuture.completedFuture(reply);
        } else if (request.kind() == Kind.REFRESH || (request.kind() == Kind.RESTORE && isAhead(request.body()))) {
            return refresh().handle((done, failure) -> Status.OK.reply());
        } else if (request.kind() == Kind.IDENTIFY) {
            reply = new MemberReply(Status.OK, UnsafeBytes.wrap(ByteWriter.encode(identity())));
        } else if (hasId(request.memberId())) {
            compareStamp(request.body());
            reply = new MemberReply(Status.OK, stamp());
        }
        return CompletableFuture.completedFuture(reply);
    }

    // ---- rounds

    private void refreshSoon() {
        var _ = refresh(); // The next tick repeats a round that has failed.
    }

    /** Returns the future of a round that starts after this call. */
    private CompletableFuture<Boolean> refresh() {
        if (!started.getAndSet(true)) {
            store.after(TICK_NANOS, this::tick);
        }
        CompletableFuture<Boolean> round;
        synchronized (this) {
            if (nextRound == null) {
                nextRound = new CompletableFuture<>();
            }
            round = nextRound;
            if (inRound) {
                return round;
            }
            inRound = true;
        }
        store.callback(this::runNextRound);
        return round;
    }

    private void runNextRound() {
        CompletableFuture<Boolean> round;
        synchronized (this) {
            round = nextRound;
            nextRound = null;
            inRound = round != null;
        }
        if (round == null) {
            return;
        }
        Futures.ignore(
                Futures.guarded(this::readAndCorrect).whenComplete((done, failure) -> {
                    lastRoundFailed = failure != null;
                    store.callback(this::runNextRound);
                    if (failure == null) {
                        round.complete(true);
                    } else {
                        round.completeExceptionally(failure);
                    }
                }),
                "updating the list of members");
    }

    private CompletableFuture<Boolean> readAndCorrect() {
        return whenSupported(store)
                .thenCompose(supported -> store.async().get(MemberTable.key()))
                .thenCompose(this::correct);
    }

    private CompletableFuture<Boolean> correct(Optional<VersionedValue> stored) {
        Condition unchanged =
                stored.map(entry -> Condition.versionIs(entry.version())).orElse(Condition.absent());
        // If clear() has deleted the table, this node's copy takes its place, unless another node has a later copy.
        MemberTable found = stored.map(entry ->
                        ByteReader.decode("the list of members", UnsafeBytes.array(entry.value()), MemberTable::read))
                .orElse(table);
        adopt(found);
        Stream<String> mayHaveCopy = stored.isEmpty() ? otherNodes(found) : Stream.empty();
        return tell(mayHaveCopy, Kind.RESTORE)
                .thenCompose(answers -> wantedMembers(found))
                .thenCompose(wanted -> {
                    MemberTable changed = found.with(wanted, store.scheduler().randomId());
                    return stored.isPresent() && changed.stamp() == found.stamp()
                            ? announce()
                            : write(changed, unchanged);
                });
    }

    private CompletableFuture<List<ClusterMember>> wantedMembers(MemberTable found) {
        MemberSurvey.Identity own = identity();
        ClusterMember self = own.member();
        if (closed) {
            return CompletableFuture.completedFuture(found.members().stream()
                    .filter(member -> !member.equals(self))
                    .toList());
        }
        // The first join also adds the other data nodes, so that this node's first list is complete.
        List<ClusterMember> suspects = suspects();
        Stream<String> asked = hasJoined ? suspects.stream().map(ClusterMember::name) : otherNodes(found);
        return MemberSurvey.of(asked, links)
                .thenApplyAsync(
                        survey -> {
                            // Two processes with the same name must not replace each other forever.
                            if (!hasJoined || found.named(host.name()) == null) {
                                survey.add(own);
                            }
                            List<ClusterMember> members = survey.correct(found, suspects);
                            members.replaceAll(member -> member.equals(self) ? self : member);
                            return members;
                        },
                        store::callback);
    }

    private Stream<String> otherNodes(MemberTable found) {
        return Stream.concat(found.members().stream().map(ClusterMember::name), links.dataNodes())
                .filter(node -> !node.equals(host.name()))
                .distinct();
    }

    private CompletableFuture<Boolean> write(MemberTable changed, Condition unchanged) {
        boolean owedBefore = owesAnnouncement;
        owesAnnouncement = true; // A write that fails may still have been applied.
        return store.async()
                .put(
                        MemberTable.key(),
                        UnsafeBytes.wrap(ByteWriter.encode(changed)),
                        PutOptions.defaults().when(unchanged))
                .thenCompose(result -> {
                    if (!result.applied()) {
                        owesAnnouncement = owedBefore;
                        return readAndCorrect();
                    }
                    adopt(changed);
                    return announce();
                });
    }

    /** Ends a round. The round must not wait for the answers, because these wait for the other members' rounds. */
    private CompletableFuture<Boolean> announce() {
        if (owesAnnouncement) {
            owesAnnouncement = false;
            announcement = tell(table.members().stream().map(ClusterMember::name), Kind.REFRESH);
        }
        return CompletableFuture.completedFuture(true);
    }

    private CompletableFuture<?> tell(Stream<String> nodes, Kind kind) {
        return Futures.all(nodes.filter(node -> !node.equals(host.name()))
                .map(node -> links.send(new MemberRequest(kind, node, "", TICK_NANOS, "", Map.of(), stamp()))));
    }

    private void adopt(MemberTable found) {
        ClusterMember self = identity().member();
        if (found.members().contains(self)) {
            hasJoined = true;
        } else if (!closed && (table.members().contains(self) || found.hasLeft(self))) {
            LOG.warn(
                    "node {} was removed from the list of members, probably because it was paused or cut off;"
                            + " it joins again as the youngest member",
                    host.name());
            synchronized (this) {
                id = null;
                sinceNanos = store.nanoTime();
            }
        }
        if (hasJoined && found.stamp() != table.stamp()) {
            table = found;
            observer.accept(found);
        }
    }

    // ---- pings

    private void tick() {
        if (isClosed()) {
            return;
        }
        store.after(TICK_NANOS, this::tick);
        MemberTable known = table;
        List<ClusterMember> members = known.members();
        unansweredPings.keySet().retainAll(members);
        int own = members.indexOf(identity().member());
        for (int i = 0; i < members.size(); i++) {
            ClusterMember member = members.get(i);
            // The transport notices when several members fail together, which the ring would find only one by one.
            boolean isDoubtful =
                    unansweredPings.containsKey(member) || (host.storesData() && !links.reaches(member.name()));
            if (i != own && (isDoubtful || i == (own + 1) % members.size())) {
                ping(member);
            }
        }
        if (own == 0) {
            Futures.ignore(
                    tell(links.dataNodes().filter(node -> known.named(node) == null), Kind.REFRESH), "inviting nodes");
        }
        if (lastRoundFailed || own < 0 || !suspects().isEmpty()) {
            refreshSoon();
        }
    }

    /** Counts pings instead of measuring time, so that a pause of this node makes no other member suspicious. */
    private void ping(ClusterMember member) {
        unansweredPings.merge(member, 1, Integer::sum);
        MemberRequest ping = new MemberRequest(
                Kind.PING, member.name(), member.id(), SUSPICIOUS_PINGS * TICK_NANOS, "", Map.of(), stamp());
        Futures.ignore(
                links.send(ping).thenAccept(reply -> {
                    if (reply.status() == Status.OK) {
                        unansweredPings.remove(member);
                        compareStamp(reply.body());
                    } else if (reply.status() == Status.GONE) {
                        unansweredPings.put(member, SUSPICIOUS_PINGS);
                        refreshSoon();
                    }
                }),
                "pinging a member");
    }

    private List<ClusterMember> suspects() {
        return table.members().stream()
                .filter(member -> unansweredPings.getOrDefault(member, 0) >= SUSPICIOUS_PINGS)
                .toList();
    }

    private Bytes stamp() {
        return UnsafeBytes.wrap(
                ByteBuffer.allocate(Long.BYTES).putLong(table.stamp()).array());
    }

    /** Returns whether this node's copy is a later state of the table with the given stamp. */
    private boolean isAhead(Bytes stamp) {
        long other = ByteReader.decode("a stamp", UnsafeBytes.array(stamp), ByteReader::getLong);
        return other == MemberTable.EMPTY.stamp()
                ? hasJoined
                : table.history().stream().anyMatch(change -> change.before() == other);
    }

    private void compareStamp(Bytes other) {
        if (!other.equals(stamp())) {
            refreshSoon();
        }
    }
}
