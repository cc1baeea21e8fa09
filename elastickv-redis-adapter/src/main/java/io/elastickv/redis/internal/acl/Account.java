package io.elastickv.redis.internal.acl;

import java.util.List;

/**
 * A reference to the current rules of a user. All connections of the user share one account, so reloaded rules apply to
 * all these connections immediately. The new rules also reach a connection that authenticates while the ACL file is
 * being reloaded. Thread-safe.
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
     * Replaces the user's rules and returns true, unless the new rules require the user's open connections to be logged
     * out.
     *
     * <p>A user's open connections must lose their access in two cases: the new rules disable the user, or they add a
     * password to a user that had none. In these cases, this method changes nothing and returns false. The caller must
     * then revoke this account and create a new account.
     */
    boolean update(User next) {
        boolean stays = next.on() && (next.noPassword() || !user.noPassword());
        if (stays) {
            user = next;
        }
        return stays;
    }

    void revoke() {
        user = AclRules.parse(user.name(), List.of());
    }
}
