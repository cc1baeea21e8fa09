package io.elastickv.spring.session;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.Condition;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.ExpiryCondition;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.MapIndex;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.PutOptions;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.Transaction;
import io.elastickv.api.ValueChange;
import io.elastickv.api.Versioned;
import io.elastickv.api.VersionedValue;
import io.elastickv.api.Watch;
import io.elastickv.api.internal.IndexLookup;
import io.elastickv.embedded.internal.shared.FailFast;
import io.elastickv.embedded.internal.shared.Outages;
import java.net.URLEncoder;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.springframework.session.FindByIndexNameSessionRepository;

/**
 * Reads and writes stored sessions. The data is kept in three maps: the sessions, the index entries, and short-lived
 * records of ID changes.
 *
 * <p>All keys of a session use the session ID as their hash tag, and are therefore in one slot. A transaction spans
 * several shards only if the session's ID changes.
 *
 * <p>A session's entry in the store expires when the session times out. The time of the last access can therefore be
 * derived from the expiry time. A request that only reads a session just postpones the expiry, which cannot conflict
 * with another request.
 *
 * <p>Concurrent ID changes of one session, as in a double-clicked login, produce <em>sibling</em> sessions. Siblings
 * have the same value in the index {@link SessionState#SIBLINGS}, so that a logout finds them all. This class is
 * thread-safe.
 */
final class SessionStorage {
    /** Computes the index values of a session. */
    interface Indexer {
        Map<String, String> resolve(String id, SessionState state);
    }

    private static final SessionCodec STATES = new SessionCodec();
    private static final int OVERWRITE_ATTEMPTS = 16;

    /**
     * How long the record of a changed session ID is kept. The record must still exist when concurrent requests finish,
     * and when the change reaches the watches that publish session events.
     */
    private static final Duration ID_CHANGE_RETENTION = Duration.ofMinutes(10);

    private static final int MAX_FOLLOWED_ID_CHANGES = 8;

    private static final Duration LOCAL_READ_TIMEOUT = Duration.ofMillis(500);

    private final KeyValueStore store;
    private final Outages outages;
    private final DistributedMap<String, SessionState> sessions;
    private final DistributedMap<String, String> index;
    private final DistributedMap<String, String> idChanges;
    private final MapIndex<String, SessionState, String> byTerm;

    /** The records of ID changes for the events, whose thread waits for the end of an outage. */
    private final DistributedMap<String, String> awaitedIdChanges;

    SessionStorage(ElastickvNode plain, String mapName) {
        ElastickvNode node = FailFast.viewOf(plain);
        this.outages = Outages.of(node);
        this.awaitedIdChanges = plain.map(mapName + ".id-changes", Codecs.utf8(), Codecs.utf8());
        this.store = node.store();
        this.sessions = node.map(mapName, Codecs.utf8(), STATES).exemptFromDefaultPolicy();
        this.index = node.map(mapName + ".index", Codecs.utf8(), Codecs.utf8()).exemptFromDefaultPolicy();
        this.byTerm = sessions.multiIndex(
                "values", Codecs.utf8(), MapIndex.Extractor.versioned("1", SessionStorage::termsOf));
        if (byTerm instanceof IndexLookup<?> lookup) {
            lookup.markOptional();
        }
        this.idChanges = node.map(mapName + ".id-changes", Codecs.utf8(), Codecs.utf8())
                .exemptFromDefaultPolicy()
                .withExpiry(Expiry.after(ID_CHANGE_RETENTION));
    }

    Optional<Versioned<SessionState>> find(String id) {
        outages.check(sessions.storeKey(key(id)), false);
        return sessions.getVersioned(key(id));
    }

    /** Returns the version of a session that any one replica has, which may be outdated. */
    Optional<Versioned<SessionState>> findInAnyReplica(String id) {
        return store.withTimeout(LOCAL_READ_TIMEOUT)
                .get(sessions.storeKey(key(id)), ReadConsistency.local())
                .map(entry -> new Versioned<>(STATES.decode(entry.value()), entry.version(), entry.expiresAt()));
    }

    /**
     * Finds sessions through the secondary index. The stored index entries serve earlier releases, and shards whose
     * nodes have no repository or are still building the secondary index.
     */
    List<String> idsByIndex(String name, String value) {
        if (byTerm.equalTo(term(name, value)) instanceof IndexLookup<?> lookup) {
            Optional<? extends List<?>> keys = lookup.keysIfIndexed();
            if (keys.isPresent()) {
                return keys.get().stream().map(key -> idOf((String) key)).toList();
            }
        }
        List<String> ids = new ArrayList<>();
        index.entries(prefix(name, value)).forEach(entry -> ids.add(entry.getValue()));
        return ids;
    }

    /** Deletes a session and its siblings. */
    void delete(String id) {
        Optional<SessionState> withSiblings = store.transact(tx -> {
            Optional<SessionState> found = read(tx, id).filter(state -> state.siblings() != null);
            if (found.isEmpty()) {
                take(tx, id);
            }
            return found;
        });
        withSiblings.ifPresent(state -> {
            // The siblings go first, so that a failed logout can be repeated.
            deleteSiblings(id, state);
            store.transact(tx -> take(tx, id));
            // A slow login may have added a sibling in the meantime.
            deleteSiblings(id, state);
        });
    }

    /** Deletes the siblings of a session, except those in which another user is logged in. */
    private void deleteSiblings(String id, SessionState state) {
        String siblings = state.siblings();
        if (siblings == null) {
            return;
        }
        for (String sibling : idsByIndex(SessionState.SIBLINGS, siblings)) {
            if (!sibling.equals(id)) {
                store.transact(tx -> read(tx, sibling)
                        .filter(other -> !other.hasUserOtherThanIn(state))
                        .flatMap(other -> take(tx, sibling)));
            }
        }
    }

    /** Returns a watch on all sessions. Use {@link #idOf} to convert its keys. */
    Watch<String, ValueChange<SessionState>> watch() {
        return sessions.watch().withPreviousValues();
    }

    /** Returns whether this ID belonged to a session that has recently changed to a new ID. */
    boolean isFormerId(String id) {
        return awaitedIdChanges.containsKey(successorKey(id));
    }

    /** Returns whether an existing session recently received this ID. */
    boolean isChangedId(String id) {
        return awaitedIdChanges.containsKey(predecessorKey(id));
    }

    /** Stores only the access time of a stored session. The caller must hold the session's monitor. */
    void saveAccess(ElastickvSession session) {
        String id = session.storedId().orElseThrow();
        SessionState own = session.accessedState();
        if (!session.accessNeedsRewrite()) {
            postponeExpiry(id, own);
            session.accessSaved(Optional.empty());
            return;
        }
        Instant accessed = own.accessed();
        Optional<SessionState> value;
        try {
            // Name the session's key in advance, so that the store can combine concurrent updates of this session into
            // one commit. Combining matters most for a session that never expires. Other sessions usually record an
            // access just by postponing their expiry, but a session without an expiry must be rewritten on every
            // access.
            value = store.transact(List.of(sessions.storeKey(key(id))), tx -> rewriteAccess(tx, id, accessed));
        } catch (OverloadedException e) {
            // The node is full and has refused to rewrite the session. Do not fail the request for that, because the
            // request only reads. The access time stays marked as unsaved, so the next save tries again.
            postponeExpiry(id, own.withAccessed(session.latestAccessWithoutRewrite()));
            return;
        }
        // Make sure that the session's timeout counts from this request's access, even if the transaction above wrote
        // nothing. For example, this request's access is at 12:00:05, and a concurrent request has just stored
        // 12:00:00. The transaction skips the write for so small a difference, so postpone the expiry by those 5
        // seconds here.
        value.filter(stored -> accessed.isAfter(stored.accessed()))
                .ifPresent(stored -> postponeExpiry(id, stored.withAccessed(accessed)));
        session.accessSaved(value);
    }

    /** Merges a request's changes into the stored session. The caller must hold the session's monitor. */
    void save(ElastickvSession session, Indexer indexer) {
        SessionState own = session.ownState();
        String id = session.getId();
        if (own.siblings() != null && own.hasUserOtherThanIn(own.withIndexes(indexer.resolve(id, own)))) {
            // The user logs out, but keeps the session.
            deleteSiblings(session.storedId().orElse(id), own);
        }
        try {
            store.transact(tx -> write(tx, session, own, indexer));
        } catch (OverloadedException e) {
            UnaryOperator<SessionState> change = stored -> {
                SessionState merged = session.merge(own, stored);
                return merged.withIndexes(indexer.resolve(id, merged));
            };
            if (!session.storedId().equals(Optional.of(id)) || !overwrite(id, change)) {
                throw e;
            }
        }
        session.saved(own);
    }

    private void postponeExpiry(String id, SessionState state) {
        Expiry expiry = state.expiry();
        if (store.expire(sessions.storeKey(key(id)), expiry, ExpiryCondition.IF_LATER)) {
            state.indexes()
                    .forEach((name, value) ->
                            store.expire(index.storeKey(indexKey(name, value, id)), expiry, ExpiryCondition.IF_LATER));
        }
    }

    /**
     * Updates the access time in the stored session, and returns the resulting session. If the stored access time is
     * already recent enough, nothing is written.
     */
    private Optional<SessionState> rewriteAccess(Transaction tx, String id, Instant accessed) {
        return tx.get(sessions, key(id)).map(stored -> {
            if (!accessed.isAfter(stored.latestAccessWithoutRewrite())) {
                return stored;
            }
            SessionState next = stored.withAccessed(accessed);
            put(tx, id, next);
            return next;
        });
    }

    private boolean write(Transaction tx, ElastickvSession session, SessionState own, Indexer indexer) {
        String id = session.getId();
        String storedId = session.storedId().orElse(null);
        SessionState before = storedId == null ? null : take(tx, storedId).orElse(null);
        SessionState next;
        if (storedId == null) {
            next = own;
        } else if (before != null) {
            next = session.merge(own, before);
            if (!id.equals(storedId)) {
                tx.put(idChanges, successorKey(storedId), id);
                tx.put(idChanges, predecessorKey(id), storedId);
            }
        } else {
            String successorId = id.equals(storedId) ? null : findSuccessor(tx, storedId);
            if (successorId == null) {
                return false;
            }
            SessionState successor = read(tx, successorId).orElseThrow();
            String siblings = successor.siblings();
            if (siblings == null) {
                siblings = storedId;
                put(tx, successorId, successor.withSiblings(siblings));
            }
            next = session.fork(own, successor).withSiblings(siblings);
        }
        if (before == null || !before.attributes().equals(next.attributes())) {
            next = next.withIndexes(indexer.resolve(id, next));
        }
        put(tx, id, next);
        return true;
    }

    /**
     * Returns the current ID of the session that used to have the given ID. Returns null if the ID was never replaced,
     * or if the session has ended since then.
     */
    private @Nullable String findSuccessor(Transaction tx, String formerId) {
        String id = formerId;
        for (int step = 0; step < MAX_FOLLOWED_ID_CHANGES; step++) {
            id = tx.get(idChanges, successorKey(id)).orElse(null);
            if (id == null) {
                return null;
            }
            if (read(tx, id).isPresent()) {
                return id;
            }
        }
        return null;
    }

    private void put(Transaction tx, String id, SessionState state) {
        Expiry expiry = state.expiry();
        tx.put(sessions.withExpiry(expiry), key(id), state);
        state.indexes().forEach((name, value) -> tx.put(index.withExpiry(expiry), indexKey(name, value, id), id));
    }

    /**
     * Tries to change a session with a compare-and-set instead of a transaction. This method is the fallback when a
     * node with full memory has rejected the transaction. A full node still accepts a compare-and-set that makes a
     * value smaller, such as the removal of an attribute. Returns false if the change could not be saved.
     */
    private boolean overwrite(String id, UnaryOperator<SessionState> change) {
        Bytes at = sessions.storeKey(key(id));
        for (int attempt = 0; attempt < OVERWRITE_ATTEMPTS; attempt++) {
            VersionedValue old = store.get(at).orElse(null);
            if (old == null) {
                // The session has ended in the meantime, so there is nothing to save.
                return true;
            }
            SessionState stored = decode(old);
            SessionState next = change.apply(stored);
            Bytes encoded = STATES.encode(next);
            if (encoded.length() > old.value().length()
                    || !stored.indexes().entrySet().containsAll(next.indexes().entrySet())) {
                return false;
            }
            Condition unchanged = Condition.valueIs(old.value());
            Batch.Builder batch = Batch.builder()
                    .require(at, unchanged)
                    .put(at, encoded, PutOptions.defaults().when(unchanged).expiry(next.expiry()));
            stored.indexes().forEach((name, value) -> {
                Bytes entry = index.storeKey(indexKey(name, value, id));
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
     * Deletes a session and the session's index entries in the transaction, and returns the deleted session. The caller
     * may store the session again later in the same transaction.
     */
    private Optional<SessionState> take(Transaction tx, String id) {
        Optional<SessionState> found = read(tx, id);
        found.ifPresent(state -> {
            tx.delete(sessions, key(id));
            state.indexes().forEach((name, value) -> tx.delete(index, indexKey(name, value, id)));
        });
        return found;
    }

    private Optional<SessionState> read(Transaction tx, String id) {
        return tx.getVersioned(sessions.storeKey(key(id))).map(SessionStorage::decode);
    }

    private static SessionState decode(VersionedValue entry) {
        return STATES.decode(entry.value()).withAccessImpliedBy(entry.expiresAt());
    }

    private static String key(String id) {
        return "{" + id + "}";
    }

    static String idOf(String key) {
        return key.substring(1, key.length() - 1);
    }

    private static List<String> termsOf(SessionState state) {
        return state.indexes().entrySet().stream()
                .map(entry -> term(entry.getKey(), entry.getValue()))
                .toList();
    }

    /** Leaves out the long name of the usual index, in order to save memory. */
    private static String term(String name, String value) {
        return name.equals(FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME)
                ? "=" + value
                : prefix(name, value);
    }

    private static String successorKey(String id) {
        return "to:" + key(id);
    }

    private static String predecessorKey(String id) {
        return "from:" + key(id);
    }

    private static String indexKey(String name, String value, String id) {
        return prefix(name, value) + key(id);
    }

    /**
     * Returns the key prefix of the index entries for an index name and an index value. The name and the value are
     * URL-encoded. The encoding ensures that no prefix is the beginning of another prefix, and that no prefix contains
     * a hash tag.
     */
    private static String prefix(String name, String value) {
        return URLEncoder.encode(name, UTF_8) + ":" + URLEncoder.encode(value, UTF_8) + ":";
    }
}
