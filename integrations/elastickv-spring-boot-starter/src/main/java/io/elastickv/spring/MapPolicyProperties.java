package io.elastickv.spring;

import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.MapPolicy;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.internal.shared.BorrowedPolicies;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/**
 * Gives maps the policies from the properties. Thread-safe.
 *
 * <p>A map borrows the properties of a name with another spelling only while no map has exactly that name. A map exists
 * if the application has opened it or the cluster stores entries of it. The cluster also stores a borrowed policy, so
 * this class removes the policy again when the other map turns out to exist. An equal policy that the application has
 * set itself stays.
 */
final class MapPolicyProperties implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MapPolicyProperties.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Duration RETRY_DELAY = Duration.ofMillis(200);

    private final NamedProperties<MapProperties> maps;
    private final Optional<MapPolicy> defaultPolicy;

    /** The maps that are known to have no policy that belongs to another map. */
    private final Set<String> checked = ConcurrentHashMap.newKeySet();

    private volatile @Nullable ElastickvNode node;
    private volatile boolean borrowed;
    private volatile boolean listed;

    /** Guarded by this object's monitor. */
    private boolean checking;

    /** Set while the cluster does not answer, so that at most one opening of a map waits in vain. */
    private volatile @Nullable Thread retries;

    /** @throws IllegalArgumentException if a property has an invalid value */
    MapPolicyProperties(Environment environment) {
        try {
            defaultPolicy = Optional.ofNullable(Binder.get(environment)
                            .bind("elastickv.default-map-policy", MapProperties.class)
                            .orElse(null))
                    .map(MapProperties::toPolicy);
        } catch (BindException | IllegalArgumentException e) {
            throw new IllegalArgumentException("Invalid value in elastickv.default-map-policy: " + e.getMessage(), e);
        }
        maps = new NamedProperties<>(environment, "elastickv.maps", MapProperties.class);
        maps.check(MapProperties::toPolicy);
    }

    void applyTo(Elastickv builder) {
        defaultPolicy.ifPresent(builder::defaultMapPolicy);
        // A policy that mixes several spellings must wait until it is known which of these maps exist.
        maps.names().stream()
                .filter(name -> maps.find(name).equals(maps.find(name, any -> true)))
                .forEach(name ->
                        builder.mapPolicy(name, maps.find(name).orElseThrow().toPolicy()));
        builder.mapPolicies(this::open);
    }

    /** Sets the node that the builder has started. Without a node, only the order of the openings counts. */
    void started(ElastickvNode started) {
        node = started;
    }

    private Optional<MapPolicy> open(String name) {
        if (!maps.markInUse(name)) {
            return Optional.empty();
        }
        if (maps.borrows(name)) {
            borrowed = true;
        }
        if (retries == null && hasWork()) {
            checkOrRetry();
        }
        boolean borrows = maps.borrows(name);
        Optional<MapPolicy> policy = maps.open(name).map(MapProperties::toPolicy);
        if (borrows) {
            borrowedPolicies().ifPresent(stored -> stored.borrowing(name));
        }
        return policy;
    }

    private Optional<BorrowedPolicies> borrowedPolicies() {
        return Optional.ofNullable(node).flatMap(NodeInternals::find).flatMap(NodeInternals::borrowedPolicies);
    }

    private boolean hasWork() {
        return node != null && ((borrowed && !listed) || !checked.containsAll(maps.displaced()));
    }

    private synchronized void checkOrRetry() {
        // The check opens maps, and so calls this method again.
        if (retries == null && !checking && !check()) {
            retries = Thread.ofPlatform()
                    .daemon()
                    .name("elastickv-map-properties")
                    .unstarted(this::retry);
            retries.start();
        }
    }

    private void retry() {
        try {
            while (hasWork() && !check()) {
                Thread.sleep(RETRY_DELAY.toMillis());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        retries = null;
        if (hasWork()) {
            checkOrRetry();
        }
    }

    /** Removes the borrowed policies whose owners exist. Returns false if the cluster has not answered. */
    private synchronized boolean check() {
        ElastickvNode current = node;
        if (current == null) {
            return true;
        }
        checking = true;
        try {
            if (borrowed && !listed) {
                current.admin().maps(TIMEOUT).forEach(map -> maps.markInUse(map.name()));
                listed = true;
            }
            for (String name : maps.displaced()) {
                if (!checked.contains(name)) {
                    removeBorrowedPolicy(current, name);
                    checked.add(name);
                }
            }
            return true;
        } catch (RuntimeException e) {
            LOG.debug("The names of the maps could not be compared with the properties yet.", e);
            return false;
        } finally {
            checking = false;
        }
    }

    private void removeBorrowedPolicy(ElastickvNode current, String name) {
        var map = current.map(name, Codecs.bytes(), Codecs.bytes()).withTimeout(TIMEOUT);
        MapPolicy own = maps.findOwn(name)
                .map(MapProperties::toPolicy)
                .or(() -> defaultPolicy)
                .orElse(MapPolicy.none());
        MapPolicy present = map.policy();
        if (present.equals(own) || !maps.find(name).map(MapProperties::toPolicy).equals(Optional.of(present))) {
            return;
        }
        borrowedPolicies().ifPresent(stored -> stored.replaceBorrowed(name, own, TIMEOUT));
        if (map.policy().equals(present)) {
            LOG.warn(
                    "The map \"{}\" keeps its policy, which equals the properties for a similar name. Either the"
                            + " application has set that policy, or release 0.5.0 has taken it from those properties."
                            + " To remove the policy, set elastickv.maps[{}].time-to-live=0.",
                    name,
                    name);
        } else {
            LOG.warn(
                    "The map \"{}\" no longer has the policy from the properties for a similar name, because a map with"
                            + " exactly that name exists. An entry that has received an expiry keeps it until its next"
                            + " write. If the map needs that policy, set it under elastickv.maps[NAME], which matches"
                            + " exactly.",
                    name);
        }
    }

    @Override
    public void close() {
        node = null;
        Optional.ofNullable(retries).ifPresent(Thread::interrupt);
    }
}
