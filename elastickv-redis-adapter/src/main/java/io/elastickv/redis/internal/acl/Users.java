package io.elastickv.redis.internal.acl;

import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The users of one adapter. There is always one named {@code default}: open to all where nothing at all is configured,
 * and otherwise, unlike in Redis, off unless it is defined. Thread-safe.
 */
public final class Users {

    /** Who a client is that gives no name. */
    public static final String DEFAULT = "default";

    private static final Logger LOG = LoggerFactory.getLogger(Users.class);
    private static final String EVERYTHING = " ~* &* +@all";
    /** Stands in for an unknown user, so that the time of a refusal does not tell which names exist. */
    private static final User NOBODY = Rules.parse("nobody", "off #" + "0".repeat(64));

    private final Map<String, User> fixed = new HashMap<>();
    private final @Nullable Path file;
    private volatile Map<String, Account> accounts = Map.of();

    /**
     * Reads the file, if there is one.
     *
     * @param password of a default user that may do everything; {@code defined} has no such user then
     * @throws IllegalArgumentException if the file is not valid, or no user is on
     * @throws UncheckedIOException if the file can't be read
     */
    public Users(byte @Nullable [] password, Collection<User> defined, @Nullable Path file) {
        this.file = file;
        defined.forEach(user -> fixed.put(user.name(), user));
        if (password != null) {
            fixed.put(DEFAULT, Rules.parse(DEFAULT, "on #" + User.hash(password) + EVERYTHING));
        } else if (defined.isEmpty() && file == null) {
            fixed.put(DEFAULT, Rules.parse(DEFAULT, "on nopass" + EVERYTHING));
        }
        load();
    }

    /** Reads the file again, which blocks. Throws as the constructor does, and has then changed nothing. */
    public synchronized void load() {
        Map<String, User> users = new HashMap<>(fixed);
        if (file != null) {
            users.putAll(AclFile.read(file, fixed.keySet()));
        }
        if (users.values().stream().noneMatch(User::on)) {
            // After an empty file nobody would be left to load a better one.
            throw new IllegalArgumentException(
                    (file == null ? "" : "aclFile = " + file + ": ") + "no user is on, so no client could connect");
        }
        users.putIfAbsent(DEFAULT, Rules.parse(DEFAULT, "off"));
        Map<String, Account> ended = new HashMap<>(accounts);
        Map<String, Account> next = new TreeMap<>();
        users.forEach((name, user) -> {
            Account old = ended.get(name);
            if (old != null && old.update(user)) {
                ended.remove(name);
                next.put(name, old);
            } else {
                next.put(name, new Account(user));
            }
        });
        accounts = next;
        ended.values().forEach(Account::revoke);
        Account anybody = anonymous();
        if (users.size() > 1 && anybody != null && anybody.user().unrestricted()) {
            LOG.warn("The Redis user default may do everything without a password, so the rules of other users"
                    + " protect nothing. Switch it off, or give it a password.");
        }
    }

    /** Where users are loaded from; null for nowhere. */
    public @Nullable Path file() {
        return file;
    }

    /** Who a new connection is; null if it has to authenticate. */
    public @Nullable Account anonymous() {
        Account account = Objects.requireNonNull(accounts.get(DEFAULT));
        User user = account.user();
        return user.on() && user.noPassword() ? account : null;
    }

    /** Null if there is no such user, it is off, or the password is wrong. */
    public @Nullable Account authenticate(String name, byte[] password) {
        Account account = accounts.get(name);
        return (account == null ? NOBODY : account.user()).accepts(password) ? account : null;
    }

    /** Null if there is none. */
    public @Nullable User named(String name) {
        Account account = accounts.get(name);
        return account == null ? null : account.user();
    }

    /** In the order of their names. */
    public List<User> all() {
        return accounts.values().stream().map(Account::user).toList();
    }
}
