package io.elastickv.redis.internal.command.admin;

import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.redis.internal.acl.Account;
import io.elastickv.redis.internal.acl.User;
import io.elastickv.redis.internal.acl.Users;
import io.elastickv.redis.internal.command.Call;
import io.elastickv.redis.internal.command.ClientState;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.Family;
import io.elastickv.redis.internal.command.Futures;
import io.elastickv.redis.internal.command.Handler;
import io.elastickv.redis.internal.command.Server;
import io.elastickv.redis.internal.command.ServerMode;
import io.elastickv.redis.internal.command.UpgradeErrors;
import io.elastickv.redis.internal.command.syntax.Arguments;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.command.syntax.Databases;
import io.elastickv.redis.internal.resp.MapReply;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;

/** Implements the commands that affect only the connection, such as {@code PING}, {@code AUTH} and {@code HELLO}. */
public final class ConnectionCommands {

    /** The Redis version whose replies the adapter imitates. */
    static final String REDIS_VERSION = "7.0.15";

    private static final String ENTRY_FLAGS = "noscript loading stale fast no_auth allow_busy";
    private static final String WRONG_PASSWORD = "WRONGPASS invalid username-password pair or user is disabled.";

    private final Server server;

    public ConnectionCommands(Server server) {
        this.server = server;
    }

    public void define(CommandTable table) {
        Family family = new Family(table, "connection", "connection", "O(1)");
        family.add("ping", -1, "1.0.0", "fast")
                .tips("request_policy:all_shards response_policy:all_succeeded")
                .doc("Returns PONG or the given message.", "[message]")
                .inScripts(ConnectionCommands::ping)
                .does(call ->
                        call.reply(call.client().subscriber().isRestricted() ? subscriberPing(call) : ping(call)));
        family.add("echo", 2, "1.0.0", "loading stale fast")
                .doc("Sends its argument back.", "message")
                .inScripts(in -> Reply.bulk(in.raw(1)))
                .does(call -> call.reply(Reply.bulk(call.raw(1))));
        family.add("hello", -1, "6.0.0", ENTRY_FLAGS)
                .inTransactions(false)
                .doc(
                        "Selects the protocol version and describes the server.",
                        "[protover [AUTH username password] [SETNAME clientname]]")
                .does(this::hello);
        family.add("auth", -2, "1.0.0", ENTRY_FLAGS)
                .complexity("O(N) where N is the number of passwords defined for the user")
                .doc("Authenticates the connection.", "[username] password")
                .does(this::auth);
        family.add("select", 2, "1.0.0", "loading stale fast")
                .doc("Selects one of the databases 0 to 15.", "index")
                .inScripts(in -> {
                    in.select(Databases.index(in, 1));
                    return Replies.OK;
                })
                .does(ConnectionCommands::select);
        family.add("quit", -1, "1.0.0", ENTRY_FLAGS)
                .doc("Closes the connection after this reply.", "")
                .does(call -> {
                    call.reply(Replies.OK);
                    call.client().closeAfterReplies();
                });
        family.add("reset", 1, "6.2.0", ENTRY_FLAGS)
                .doc("Restores the state of a new connection.", "")
                .does(call -> {
                    call.client().reset();
                    call.reply(Reply.simple("RESET"));
                });
        Family cluster = new Family(table, "cluster", "connection", "O(1)");
        cluster.add("readonly", 1, "3.0.0", "loading stale fast")
                .doc("Has no effect: reads are linearizable on every node anyway.", "")
                .does(inCluster(call -> {
                    // Reads are linearizable on every node, so READONLY only changes a flag in CLIENT LIST.
                    call.client().flag('r', true);
                    call.reply(Replies.OK);
                }));
        cluster.add("readwrite", 1, "3.0.0", "loading stale fast")
                .doc("Reverts READONLY.", "")
                .does(inCluster(call -> {
                    call.client().flag('r', false);
                    call.reply(Replies.OK);
                }));
        cluster.add("asking", 1, "3.0.0", "fast")
                .doc("Has no effect: clients are never redirected.", "")
                .does(inCluster(call -> call.reply(Replies.OK)));
    }

    private Handler inCluster(Handler handler) {
        return server.config().mode() == ServerMode.STANDALONE ? ServerMode.NO_CLUSTER : handler;
    }

    private static Reply ping(Arguments call) {
        if (call.size() > 2) {
            throw CommandException.arity("ping");
        }
        return call.size() == 1 ? Replies.PONG : Reply.bulk(call.raw(1));
    }

    /** Answers {@code PING} in the form of a message, which is the only form that a RESP2 subscriber expects. */
    private static Reply subscriberPing(Call call) {
        return Reply.array(Reply.bulk("pong"), call.size() == 1 ? Reply.bulk("") : ping(call));
    }

    private static void select(Call call) {
        int index = Databases.index(call, 1);
        call.client().database(index);
        if (index == 0 || call.runner().supportsCollections()) {
            call.reply(Replies.OK);
            return;
        }
        // Pipelined commands use the new database at once. If the cluster has no databases yet, these commands fail
        // instead of changing database 0.
        Futures.whenDone(call.versions().whenVersionKnown(), (known, failure) -> {
            if (call.runner().supportsCollections()) {
                call.reply(Replies.OK);
            } else {
                call.client().database(0);
                call.fail(
                        failure != null
                                ? failure
                                : UpgradeErrors.needsVersion(ClusterFeature.COLLECTIONS, Databases.FEATURE));
            }
        });
    }

    private void auth(Call call) {
        if (call.size() > 3) {
            throw CommandException.syntax();
        }
        if (call.size() == 2 && server.config().users().anonymous() != null) {
            throw new CommandException(
                    "ERR AUTH <password> called without any password configured for the default user."
                            + " Are you sure your configuration is correct?");
        }
        enter(call.client(), call.size() == 3 ? call.latin1(1) : Users.DEFAULT, call.raw(call.size() - 1));
        call.reply(Replies.OK);
    }

    private void enter(ClientState client, String name, byte[] password) {
        Account account = server.config().users().authenticate(name, password);
        if (account == null) {
            // Do not log an unknown user name. The client may have sent its password in place of the name.
            User user = server.config().users().named(name);
            server.authenticationFailed(
                    client,
                    user == null ? "no such user" : "user " + name + (user.on() ? ": wrong password" : " is off"));
            throw new CommandException(WRONG_PASSWORD);
        }
        client.account(account);
    }

    private void hello(Call call) {
        long version = 0;
        if (call.size() > 1) {
            version = call.integer(1, "ERR Protocol version is not an integer or out of range");
            if (version < 2 || version > 3) {
                throw new CommandException("NOPROTO unsupported protocol version");
            }
        }
        int user = 0;
        int name = 0;
        for (int i = 2; i < call.size(); i++) {
            if (call.is(i, "auth") && i + 2 < call.size()) {
                user = i + 1;
                i += 2;
            } else if (call.is(i, "setname") && i + 1 < call.size()) {
                name = ++i;
                ClientCommands.checkName(call, name, "Client names");
            } else {
                throw new CommandException("ERR Syntax error in HELLO option '"
                        + CommandTable.quoted(call.raw(i), Integer.MAX_VALUE) + "'");
            }
        }
        ClientState client = call.client();
        if (user > 0) {
            enter(client, call.latin1(user), call.raw(user + 1));
        }
        if (client.user() == null) {
            throw new CommandException(
                    "NOAUTH HELLO must be called with the client already authenticated, otherwise the"
                            + " HELLO AUTH <user> <pass> option can be used to authenticate the client and select the"
                            + " RESP protocol version at the same time");
        }
        if (name > 0) {
            client.name(call.latin1(name));
        }
        if (version > 0) {
            client.resp3(version == 3);
        }
        call.reply(new MapReply()
                .add("server", "redis")
                .add("version", REDIS_VERSION)
                .add("proto", client.resp3() ? 3 : 2)
                .add("id", client.id())
                .add("mode", server.config().mode().redisName())
                .add("role", "master")
                .add("modules", Replies.EMPTY_ARRAY)
                .toReply());
    }
}
