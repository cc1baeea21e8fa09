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

    /** Returns the user's current rules. After the account is revoked, the user is disabled and has no permissions. */
    public User user() {
        return user;
    }

    /**
     * Replaces the user's rules and returns true, unless the new rules disable the user or give a password to a user
     * that had none. In those two cases, the user's existing connections must lose their access. This method then
     * changes nothing and returns false, and the caller revokes this account and creates a new one.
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
