package io.elastickv.redis.internal.acl;

import java.util.List;

/**
 * What connections hold of their user. They share it, so new rules reach all of them at once, also one that
 * authenticates while the file is loaded. Thread-safe.
 */
public final class Account {

    private volatile User user;

    Account(User user) {
        this.user = user;
    }

    /** The rules in force; once the account is revoked they are off and allow nothing. */
    public User user() {
        return user;
    }

    /** Takes new rules, unless they shut out those who came in under the old ones; tells whether it did. */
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
