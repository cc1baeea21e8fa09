package io.elastickv.spring.session;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.Condition;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.PutOptions;
import io.elastickv.api.Transaction;
import io.elastickv.api.VersionedValue;
import java.net.URLEncoder;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.core.serializer.support.DeserializingConverter;
import org.springframework.core.serializer.support.SerializingConverter;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.IndexResolver;
import org.springframework.session.MapSession;
import org.springframework.session.PrincipalNameIndexResolver;
import org.springframework.session.Session;
import org.springframework.session.SessionIdGenerator;
import org.springframework.session.UuidSessionIdGenerator;
import org.springframework.util.ClassUtils;

/**
 * A Spring Session repository that stores each session as an expiring entry of a {@link DistributedMap}. In a Spring
 * application, declare the repository as a bean and add {@code @EnableSpringHttpSession}. The repository can also be
 * used directly:
 *
 * <pre>{@code
 * ElastickvSessionRepository sessions = new ElastickvSessionRepository(node, "sessions");
 * ElastickvSession session = sessions.createSession();
 * session.setAttribute("user", "ann");
 * sessions.save(session);
 * }</pre>
 *
 * <p>Saving a session is one transaction. It merges the request's changes into the stored session, and updates the
 * index entries through which the session can be found, for example by user name. The keys of the session and of its
 * index entries use the session ID as their hash tag (the part of a key that determines its shard), so they are all in
 * one shard. The transaction can span several shards only when the session ID changes.
 *
 * <p>Call the setters before using the repository. After that, the repository is thread-safe.
 */
public final class ElastickvSessionRepository implements FindByIndexNameSessionRepository<ElastickvSession> {
    private static final SessionCodec STATES = new SessionCodec();
    private static final int SHRINK_ATTEMPTS = 16;

    private final KeyValueStore store;
    private final DistributedMap<String, SessionState> sessions;
    private final DistributedMap<String, String> index;
    private final Codec<Object> attributes;
    private Duration maxInactive = MapSession.DEFAULT_MAX_INACTIVE_INTERVAL;
    private IndexResolver<Session> resolver = new PrincipalNameIndexResolver<>();
    private SessionIdGenerator ids = UuidSessionIdGenerator.getInstance();

    /**
     * Creates a repository that stores attributes with Java serialization, which the attributes of Spring Security
     * require. Any client that can write to the store controls the data that the application deserializes, so consider
     * setting {@code jdk.serialFilter}.
     *
     * @param node the running node
     * @param mapName the name of the map that stores the sessions; the index is stored in the map named {@code mapName
     *     + ".index"}
     */
    public ElastickvSessionRepository(ElastickvNode node, String mapName) {
        this(
                node,
                mapName,
                Codecs.of(
                        "Serializable",
                        new SerializingConverter().andThen(Bytes::copyOf)::convert,
                        bytes -> new DeserializingConverter(ClassUtils.getDefaultClassLoader())
                                .convert(bytes.toByteArray())));
    }

    /**
     * Creates a repository that stores attributes with the given codec.
     *
     * @param node the running node
     * @param mapName the name of the map that stores the sessions; the index is stored in the map named {@code mapName
     *     + ".index"}
     * @param attributes the codec for attribute values, which must preserve the type of each value
     */
    public ElastickvSessionRepository(ElastickvNode node, String mapName, Codec<Object> attributes) {
        this.store = node.store();
        this.sessions = node.map(mapName, Codecs.utf8(), STATES);
        this.index = node.map(mapName + ".index", Codecs.utf8(), Codecs.utf8());
        this.attributes = Objects.requireNonNull(attributes, "attributes");
    }

    /**
     * Sets how long a new session may be inactive before it expires. The default is 30 minutes.
     *
     * @param interval the maximum inactive time, or a negative duration if sessions should never expire
     */
    public void setDefaultMaxInactiveInterval(Duration interval) {
        maxInactive = Objects.requireNonNull(interval, "interval");
    }

    /**
     * Sets the resolver that determines the index values by which sessions can be found. By default, sessions are
     * indexed by principal name.
     *
     * @param resolver the index resolver
     */
    public void setIndexResolver(IndexResolver<Session> resolver) {
        this.resolver = Objects.requireNonNull(resolver, "resolver");
    }

    /**
     * Sets the generator of session IDs. By default, IDs are random UUIDs.
     *
     * @param generator the ID generator
     */
    public void setSessionIdGenerator(SessionIdGenerator generator) {
        ids = Objects.requireNonNull(generator, "generator");
    }

    @Override
    public ElastickvSession createSession() {
        Instant now = Instant.ofEpochMilli(System.currentTimeMillis());
        var empty = new SessionState(now, now, maxInactive, Map.of(), Map.of());
        return new ElastickvSession(ids.generate(), null, empty, attributes, ids);
    }

    /**
     * Saves the changes that were made to a session. This method does nothing if the stored session has been deleted,
     * has expired, or has been given a new ID in the meantime. A concurrent request therefore never undoes a logout.
     *
     * <p>A node whose memory is full accepts only changes that make the session smaller, such as removing an attribute.
     *
     * @param session the session to save
     */
    @Override
    public void save(ElastickvSession session) {
        synchronized (session) {
            if (session.isSaved()) {
                return;
            }
            SessionState own = session.ownState();
            try {
                store.transact(tx -> write(tx, session, own));
            } catch (OverloadedException e) {
                if (!shrink(session, own)) {
                    throw e;
                }
            }
            session.saved(own);
        }
    }

    @Override
    public @Nullable ElastickvSession findById(String id) {
        return sessions.get(key(id))
                .map(state -> open(id, state))
                .filter(session -> !session.isExpired())
                .orElse(null);
    }

    @Override
    public void deleteById(String id) {
        store.transact(tx -> take(tx, id));
    }

    @Override
    public Map<String, ElastickvSession> findByIndexNameAndIndexValue(String name, String value) {
        Map<String, ElastickvSession> found = new HashMap<>();
        for (var entry : index.entries(prefix(name, value))) {
            ElastickvSession session = findById(entry.getValue());
            // The session's index value may have changed since the index was read.
            if (session != null && value.equals(session.ownState().indexes().get(name))) {
                found.put(session.getId(), session);
            }
        }
        return found;
    }

    private boolean write(Transaction tx, ElastickvSession session, SessionState own) {
        Optional<SessionState> before = session.storedId().flatMap(id -> take(tx, id));
        if (before.isEmpty() && session.storedId().isPresent()) {
            return false;
        }
        String id = session.getId();
        SessionState next = before.map(stored -> session.merge(own, stored)).orElse(own);
        if (before.isEmpty() || !before.get().attributes().equals(next.attributes())) {
            next = next.withIndexes(resolver.resolveIndexesFor(open(id, next)));
        }
        Expiry expiry = next.expiry();
        tx.put(sessions.withExpiry(expiry), key(id), next);
        next.indexes().forEach((name, value) -> tx.put(index.withExpiry(expiry), prefix(name, value) + key(id), id));
        return true;
    }

    /**
     * Tries to save a session without a transaction, after the transaction was rejected because a node's memory is
     * full. Such a node still accepts a compare-and-set that replaces a value with a shorter one. This method thus
     * works only for a change that makes the stored session smaller, such as the removal of an attribute. Returns false
     * if the change could not be saved.
     */
    private boolean shrink(ElastickvSession session, SessionState own) {
        String id = session.getId();
        if (!session.storedId().equals(Optional.of(id))) {
            return false;
        }
        Bytes at = sessions.storeKey(key(id));
        for (int attempt = 0; attempt < SHRINK_ATTEMPTS; attempt++) {
            Bytes old = store.get(at).map(VersionedValue::value).orElse(null);
            if (old == null) {
                // The session has ended in the meantime, so there is nothing to save.
                return true;
            }
            SessionState stored = STATES.decode(old);
            SessionState merged = session.merge(own, stored);
            SessionState next = merged.withIndexes(resolver.resolveIndexesFor(open(id, merged)));
            Bytes encoded = STATES.encode(next);
            if (encoded.length() >= old.length()
                    || !stored.indexes().entrySet().containsAll(next.indexes().entrySet())) {
                return false;
            }
            Condition unchanged = Condition.valueIs(old);
            Batch.Builder batch = Batch.builder()
                    .require(at, unchanged)
                    .put(at, encoded, PutOptions.defaults().when(unchanged).expiry(next.expiry()));
            stored.indexes().forEach((name, value) -> {
                Bytes entry = index.storeKey(prefix(name, value) + key(id));
                if (next.indexes().containsKey(name)) {
                    batch.expire(entry, next.expiry());
                } else {
                    batch.delete(entry);
                }
            });
            if (store.execute(batch.build()).applied()) {
                return true;
            }
        }
        return false;
    }

    /**
     * Deletes a session and its index entries in the transaction, and returns the deleted state. A later write in the
     * same transaction may store them again.
     */
    private Optional<SessionState> take(Transaction tx, String id) {
        Optional<SessionState> found = tx.get(sessions, key(id));
        found.ifPresent(state -> {
            tx.delete(sessions, key(id));
            state.indexes().forEach((name, value) -> tx.delete(index, prefix(name, value) + key(id)));
        });
        return found;
    }

    private ElastickvSession open(String id, SessionState state) {
        return new ElastickvSession(id, id, state, attributes, ids);
    }

    private static String key(String id) {
        return "{" + id + "}";
    }

    /**
     * Returns the key prefix of the index entries for a name and a value. Both parts are URL-encoded, so that one
     * prefix is never the start of another prefix and never contains a hash tag.
     */
    private static String prefix(String name, String value) {
        return URLEncoder.encode(name, UTF_8) + ":" + URLEncoder.encode(value, UTF_8) + ":";
    }
}
