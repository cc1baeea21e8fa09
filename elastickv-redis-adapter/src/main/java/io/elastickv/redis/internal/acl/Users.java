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
 * The users of one adapter. Thread-safe.
 *
 * <p>A user named {@code default} always exists. If the adapter has no password, no users and no ACL file, the default
 * user needs no password and may do everything. If any of these three is configured, the default user is disabled
 * unless the configuration defines it. Setting the adapter's password counts as such a definition. Redis, in contrast,
 * would leave the default user enabled.
 */
public final class Users {

    /** The name of the user that a client gets when it does not send a user name. */
    public static final String DEFAULT = "default";

    private static final Logger LOG = LoggerFactory.getLogger(Users.class);
    private static final String EVERYTHING = " ~* &* +@all";
    /**
     * A dummy user that is checked in place of an unknown user, so that the response time does not reveal which names
     * exist.
     */
    private static final User DUMMY_USER = AclRules.parse("nobody", "off #" + "0".repeat(64));

    private final Map<String, User> fixed = new HashMap<>();
    private final @Nullable Path file;
    private volatile Map<String, Account> accounts = Map.of();

    /**
     * Creates the users and reads the ACL file, if one is given.
     *
     * @param password the password for the user {@code default}, who then has all permissions, or null. If a password
     *     is given, {@code defined} must not also contain a user named {@code default}.
     * @throws IllegalArgumentException if the file is invalid or no user is enabled
     * @throws UncheckedIOException if the file cannot be read
     */
    public Users(byte @Nullable [] password, Collection<User> defined, @Nullable Path file) {
        this.file = file;
        defined.forEach(user -> fixed.put(user.name(), user));
        if (password != null) {
            fixed.put(DEFAULT, AclRules.parse(DEFAULT, "on #" + User.hash(password) + EVERYTHING));
        } else if (defined.isEmpty() && file == null) {
            fixed.put(DEFAULT, AclRules.parse(DEFAULT, "on nopass" + EVERYTHING));
        }
        load();
    }

    /**
     * Reloads the ACL file, blocking the calling thread. Throws the same exceptions as the constructor, and leaves the
     * users unchanged if it throws.
     */
    public synchronized void load() {
        Map<String, User> users = new HashMap<>(fixed);
        if (file != null) {
            users.putAll(AclFile.read(file, fixed.keySet()));
        }
        if (users.values().stream().noneMatch(User::on)) {
            // Reject a configuration in which no user is enabled, such as an empty ACL file. No client could then
            // authenticate, not even to load a corrected file.
            throw new IllegalArgumentException((file == null ? "" : "aclFile = " + file + ": ")
                    + "no user is on (enabled), so no client could connect; add the rule 'on' to at least"
                    + " one user");
        }
        users.putIfAbsent(DEFAULT, AclRules.parse(DEFAULT, "off"));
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
        Account anonymous = anonymous();
        if (users.size() > 1 && anonymous != null && anonymous.user().unrestricted()) {
            LOG.warn("The Redis user default may do everything without a password, so any client can avoid the"
                    + " restrictions of the other users. Disable the user 'default', or give it a password.");
        }
    }

    /** Returns the ACL file, or null if none is configured. */
    public @Nullable Path file() {
        return file;
    }

    /** Returns the account that a new connection starts with, or null if new connections must authenticate. */
    public @Nullable Account anonymous() {
        Account account = Objects.requireNonNull(accounts.get(DEFAULT));
        User user = account.user();
        return user.on() && user.noPassword() ? account : null;
    }

    /** Returns the user's account, or null if the user does not exist, the user is off or the password is wrong. */
    public @Nullable Account authenticate(String name, byte[] password) {
        Account account = accounts.get(name);
        return (account == null ? DUMMY_USER : account.user()).accepts(password) ? account : null;
    }

    /** Returns the user with the given name, or null if there is none. */
    public @Nullable User named(String name) {
        Account account = accounts.get(name);
        return account == null ? null : account.user();
    }

    /** Returns all users, sorted by name. */
    public List<User> all() {
        return accounts.values().stream().map(Account::user).toList();
    }
}
