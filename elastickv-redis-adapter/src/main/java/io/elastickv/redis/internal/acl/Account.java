package io.elastickv.redis.internal.acl;

import java.util.List;

/**
 * A reference to the current rules of a user. All connections of the user share one account, so reloaded rules apply to
 * all of them immediately. This includes a connection that authenticates while the ACL file is being loaded.
 * Thread-safe.
 */
public final class Account {

    private volatile User user;

    Account(User user) {
        this.user = user;
    }

    /** Returns the user's current rules. After the account is revoked, the user is off and has no permissions. */
    public User user() {
        return user;
    }

    /**
     * Replaces the user's rules and returns true. If the new rules switch the user off, or give a password to a user
     * that had none, the user's existing connections must lose their access. In those two cases, this method keeps the
     * old rules and returns false.
     */
    boolean update(User next) {
        boolean stays = next.on() && (next.noPassword() || !user.noPassword());
        if (stays) {
            user = next;
        }
        return stays;
    }

    void revoke() {
        user = Rules.parse(user.name(), List.of());
    }
}
