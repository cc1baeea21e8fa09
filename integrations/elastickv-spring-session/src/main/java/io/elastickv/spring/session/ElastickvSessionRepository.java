package io.elastickv.spring.session;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.Transaction;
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
 * Sessions as entries of a map that expire. Saving merges what a request has changed into what is stored, in one
 * transaction with the entries of the index. Those have the session's id as their hash tag, so only a change of the id
 * spans shards.
 *
 * <p>Thread-safe once it is set up.
 */
public final class ElastickvSessionRepository implements FindByIndexNameSessionRepository<ElastickvSession> {
    private final KeyValueStore store;
    private final DistributedMap<String, SessionState> sessions;
    private final DistributedMap<String, String> index;
    private final Codec<Object> attributes;
    private Duration maxInactive = MapSession.DEFAULT_MAX_INACTIVE_INTERVAL;
    private IndexResolver<Session> resolver = new PrincipalNameIndexResolver<>();
    private SessionIdGenerator ids = UuidSessionIdGenerator.getInstance();

    /** With attributes in Java serialization, which those of Spring Security expect. */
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

    /** In the maps {@code mapName} and {@code mapName.index}, with a codec that keeps the types of attributes. */
    public ElastickvSessionRepository(ElastickvNode node, String mapName, Codec<Object> attributes) {
        this.store = node.store();
        this.sessions = node.map(mapName, Codecs.utf8(), new SessionCodec());
        this.index = node.map(mapName + ".index", Codecs.utf8(), Codecs.utf8());
        this.attributes = Objects.requireNonNull(attributes, "attributes");
    }

    /** How long new sessions last unused; negative for ever. Default: 30 minutes. */
    public void setDefaultMaxInactiveInterval(Duration interval) {
        maxInactive = Objects.requireNonNull(interval, "interval");
    }

    /** By which of their attributes sessions are found. Default: the name of the principal. */
    public void setIndexResolver(IndexResolver<Session> resolver) {
        this.resolver = Objects.requireNonNull(resolver, "resolver");
    }

    /** Default: random UUIDs. */
    public void setSessionIdGenerator(SessionIdGenerator generator) {
        ids = Objects.requireNonNull(generator, "generator");
    }

    @Override
    public ElastickvSession createSession() {
        Instant now = Instant.ofEpochMilli(System.currentTimeMillis());
        var empty = new SessionState(now, now, maxInactive, Map.of(), Map.of());
        return new ElastickvSession(ids.generate(), null, empty, attributes, ids);
    }

    /** Does nothing if the session was deleted, has expired or got another id meanwhile: a logout is never undone. */
    @Override
    public void save(ElastickvSession session) {
        synchronized (session) {
            if (session.isSaved()) {
                return;
            }
            SessionState own = session.ownState();
            store.transact(tx -> write(tx, session, own));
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
            // It may have changed hands since the index was read.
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

    /** Removes a session and its entries in the index, unless the transaction writes them again. */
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

    /** Escaped, so that no value is the beginning of another or has a hash tag. */
    private static String prefix(String name, String value) {
        return URLEncoder.encode(name, UTF_8) + ":" + URLEncoder.encode(value, UTF_8) + ":";
    }
}
