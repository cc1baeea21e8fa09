package io.elastickv.redis.internal.command;

import io.elastickv.redis.internal.acl.User;
import io.elastickv.redis.internal.resp.Reply;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A call that the adapter makes on behalf of a client's call, and whose reply goes to a callback. */
public final class DerivedCall extends Call {

    private final Call origin;
    private final int database;
    private final Consumer<Reply> callback;

    public DerivedCall(Call origin, byte[][] arguments, int database, Consumer<Reply> callback) {
        super(arguments);
        this.origin = origin;
        this.database = database;
        this.callback = callback;
    }

    @Override
    public int database() {
        return database;
    }

    @Override
    public ClientState client() {
        return origin.client();
    }

    @Override
    public @Nullable User user() {
        return origin.user();
    }

    @Override
    public boolean resp3() {
        return origin.resp3();
    }

    @Override
    public CommandRunner runner() {
        return origin.runner();
    }

    @Override
    public void reply(Reply reply) {
        callback.accept(reply);
    }
}
