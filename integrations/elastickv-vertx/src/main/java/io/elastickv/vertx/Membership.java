package io.elastickv.vertx;

import io.elastickv.api.ClusterMember;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.Watch;
import io.vertx.core.spi.cluster.NodeListener;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Derives the Vert.x instances from the agreed list of members. An instance publishes its ID as an attribute of its
 * node, so it keeps the ID when the node joins again after a pause. Thread-safe.
 */
final class Membership {
    private static final String ATTRIBUTE = "vertx.id";
    private static final Set<ElastickvNode> RESERVED = ConcurrentHashMap.newKeySet();

    private final ElastickvNode node;
    private final String id;

    /** The listener has its own thread, because it blocks while it redeploys the verticles of a failed instance. */
    private final Worker events = new Worker("elastickv-vertx-members");

    /** Vert.x requires that all instances see the same list while they handle the same event. */
    @SuppressWarnings("ThreadLocalUsage") // The value belongs to one manager, and is removed after each event.
    private final ThreadLocal<List<String>> ofEvent = new ThreadLocal<>();

    /** Is used only by {@link #events}. */
    private List<String> announced = List.of();

    /** Whether {@link #events} has reached this instance's join. Earlier events can have incomplete lists. */
    private boolean joined;

    private volatile Watch.@Nullable Registration registration;
    volatile @Nullable NodeListener listener;

    Membership(ElastickvNode node, String id) {
        this.node = node;
        this.id = id;
    }

    /** Blocks until the node is a member. The attribute reveals a manager that has another proxy for the node. */
    void reserveNode() {
        if (!idsOf(List.of(node.members().local())).isEmpty() || !RESERVED.add(node)) {
            throw new IllegalStateException("Node " + node.name() + " already serves a Vert.x instance."
                    + " Start another node, which may be storageless.");
        }
    }

    /** Blocks until the other members know this instance. */
    void join(Runnable onChange) {
        registration = node.members().listen(event -> {
            onChange.run();
            events.execute(() -> announce(idsOf(event.members())));
        });
        node.members().setAttribute(ATTRIBUTE, id).join();
    }

    CompletableFuture<Void> leave() {
        listener = null;
        Optional.ofNullable(registration).ifPresent(Watch.Registration::close);
        registration = null;
        RESERVED.remove(node);
        return node.members().setAttribute(ATTRIBUTE, "");
    }

    /** Returns the IDs of the instances without blocking. */
    List<String> nodes() {
        return Objects.requireNonNullElseGet(ofEvent.get(), this::current);
    }

    /** Returns whether an instance has joined after the event that the calling thread handles. */
    boolean joinedLater(Object other) {
        return ofEvent.get() != null && !nodes().contains(other) && current().contains(other);
    }

    /** Returns the member that currently runs an instance, without blocking. */
    Optional<ClusterMember> memberOf(String instance) {
        return members().stream()
                .filter(member -> instance.equals(member.attributes().get(ATTRIBUTE)))
                .findAny();
    }

    private List<String> current() {
        return idsOf(members());
    }

    private List<ClusterMember> members() {
        try {
            return registration == null ? List.of() : node.members().list();
        } catch (UnavailableException stopped) {
            return List.of();
        }
    }

    private static List<String> idsOf(List<ClusterMember> members) {
        return members.stream()
                .map(member -> member.attributes().getOrDefault(ATTRIBUTE, ""))
                .filter(found -> !found.isEmpty())
                .toList();
    }

    private void announce(List<String> after) {
        List<String> before = announced;
        announced = after;
        NodeListener target = listener;
        joined |= after.contains(id);
        if (joined && target != null) {
            ofEvent.set(after);
            before.stream()
                    .filter(other -> !after.contains(other))
                    .forEach(other -> Worker.guarded(() -> target.nodeLeft(other)));
            after.stream()
                    .filter(other -> !before.contains(other))
                    .forEach(other -> Worker.guarded(() -> target.nodeAdded(other)));
            ofEvent.remove();
        }
    }
}
