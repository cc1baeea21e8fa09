package io.elastickv.redis.internal.command.admin;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.redis.internal.acl.User;
import io.elastickv.redis.internal.command.Call;
import io.elastickv.redis.internal.command.ClientState;
import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.Server;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;

/** Implements {@code CLIENT}, which inspects and manages the connections of this adapter. */
public final class ClientCommands {

    private static final String FLAGS = "noscript loading stale";
    private static final String ADMIN_FLAGS = "admin noscript loading stale";

    private final Server server;

    public ClientCommands(Server server) {
        this.server = server;
    }

    public void define(CommandTable table) {
        CommandSpec client =
                table.container("client", "connection", "2.4.0", "Shows and manages this adapter's connections.");
        client.sub("id", 2, "5.0.0", FLAGS, "Returns this connection's ID.")
                .does(call -> call.reply(Reply.integer(call.client().id())));
        client.sub("info", 2, "6.2.0", FLAGS, "Describes this connection.")
                .tips("nondeterministic_output")
                .does(call -> call.reply(Reply.verbatim(call.client().describe() + "\n")));
        client.sub("list", -2, "2.4.0", ADMIN_FLAGS, "Describes the connections.")
                .syntax("[TYPE (NORMAL|MASTER|REPLICA|PUBSUB)] [ID client-id [client-id ...]]")
                .tips("nondeterministic_output")
                .complexity("O(N) where N is the number of client connections")
                .does(this::list);
        client.sub("kill", -3, "2.4.0", ADMIN_FLAGS, "Closes connections.")
                .syntax("(ip:port|([ID client-id] [TYPE (NORMAL|MASTER|SLAVE|REPLICA|PUBSUB)] [USER username]"
                        + " [ADDR ip:port] [LADDR ip:port] [SKIPME (YES|NO)]))")
                .complexity("O(N) where N is the number of client connections")
                .does(this::kill);
        client.sub("getname", 2, "2.6.9", FLAGS, "Returns the connection's name.")
                .does(call -> {
                    String name = call.client().name();
                    call.reply(name.isEmpty() ? Replies.NULL : Reply.bulk(name.getBytes(ISO_8859_1)));
                });
        client.sub("setname", 3, "2.6.9", FLAGS, "Names the connection.")
                .syntax("connection-name")
                .does(call -> {
                    checkName(call, 2, "Client names");
                    call.client().name(call.latin1(2));
                    call.reply(Replies.OK);
                });
        client.sub("setinfo", 4, "7.2.0", FLAGS, "Sets the client library's name or version.")
                .syntax("(LIB-NAME libname|LIB-VER libver)")
                .does(ClientCommands::setInfo);
        client.sub("no-evict", 3, "7.0.0", ADMIN_FLAGS, "Has no effect: clients are never evicted for memory.")
                .syntax("(ON|OFF)")
                .does(call -> onOff(call, 'e'));
        client.sub("no-touch", 3, "7.2.0", FLAGS, "Has no effect: accesses are not recorded.")
                .syntax("(ON|OFF)")
                .does(call -> onOff(call, 'T'));
        client.sub("reply", 3, "3.2.0", FLAGS, "Switches replies on or off.")
                .syntax("(ON|OFF|SKIP)")
                .inTransactions(false)
                .does(ClientCommands::replies);
        defineTrackingAndBlocking(client);
        client.sub("pause", -3, "3.0.0", ADMIN_FLAGS, "Pauses all clients of this node.")
                .syntax("timeout [WRITE|ALL]")
                .does(this::pause);
        client.sub("unpause", 2, "6.2.0", ADMIN_FLAGS, "Ends the pause of this node's clients.")
                .does(call -> {
                    server.unpause();
                    call.reply(Replies.OK);
                });
        client.help("5.0.0", HELP);
        client.subcommands().forEach(sub -> sub.categories("connection"));
    }

    /**
     * Defines the subcommands for key tracking and blocked clients. The adapter does not track keys, so the replies
     * about tracking are constant.
     */
    private void defineTrackingAndBlocking(CommandSpec client) {
        client.sub("getredir", 2, "6.0.0", FLAGS, "Always returns -1: key tracking is not supported.")
                .does(call -> call.reply(Reply.integer(-1)));
        client.sub("trackinginfo", 2, "6.2.0", FLAGS, "Reports that key tracking is off.")
                .does(call -> call.reply(NOTHING_TRACKED));
        client.sub("tracking", -3, "6.0.0", FLAGS, "Accepts only OFF: key tracking is not supported.")
                .syntax("(ON|OFF)")
                .does(ClientCommands::tracking);
        client.sub("unblock", -3, "5.0.0", ADMIN_FLAGS, "Ends the wait of a blocked client.")
                .syntax("client-id [TIMEOUT|ERROR]")
                .does(this::unblock);
    }

    private void pause(Call call) {
        boolean all = call.size() == 3 || call.is(3, "all");
        if (call.size() > 4) {
            throw new CommandException(
                    "ERR unknown subcommand or wrong number of arguments for '" + call.text(1) + "'. Try CLIENT HELP.");
        }
        if (!all && !call.is(3, "write")) {
            throw new CommandException("ERR CLIENT PAUSE mode must be WRITE or ALL");
        }
        server.pause(call.timeoutMillis(2), all);
        call.reply(Replies.OK);
    }

    private static final Reply NOTHING_TRACKED = Reply.map(
            "flags", new Reply.Group(List.of(Reply.bulk("off"))), "redirect", -1, "prefixes", Replies.EMPTY_ARRAY);

    private static void tracking(Call call) {
        if (call.is(2, "on")) {
            throw new CommandException("ERR client tracking is not supported: no client is told of changed keys");
        }
        if (call.size() > 3 || !call.is(2, "off")) {
            throw CommandException.syntax();
        }
        call.reply(Replies.OK);
    }

    private void unblock(Call call) {
        if (call.size() > 4 || (call.size() == 4 && !call.is(3, "timeout") && !call.is(3, "error"))) {
            throw new CommandException("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
        }
        Reply error = call.size() == 4 && call.is(3, "error")
                ? Reply.error("UNBLOCKED client unblocked via CLIENT UNBLOCK")
                : null;
        call.reply(server.unblock(call.integer(2), error), Reply::integer);
    }

    private static final List<String> HELP = List.of(
            "GETNAME",
            "    Return the name of the current connection.",
            "ID",
            "    Return the ID of the current connection.",
            "INFO",
            "    Return information about the current client connection.",
            "KILL <ip:port>",
            "    Kill connection made from <ip:port>.",
            "KILL <option> <value> [<option> <value> [...]]",
            "    Kill connections. Options are:",
            "    * ADDR (<ip:port>|<unixsocket>:0)",
            "      Kill connections made from the specified address",
            "    * LADDR (<ip:port>|<unixsocket>:0)",
            "      Kill connections made to specified local address",
            "    * TYPE (NORMAL|MASTER|REPLICA|PUBSUB)",
            "      Kill connections by type.",
            "    * USER <username>",
            "      Kill connections authenticated by <username>.",
            "    * SKIPME (YES|NO)",
            "      Skip killing current connection (default: yes).",
            "LIST [options ...]",
            "    Return information about client connections. Options:",
            "    * TYPE (NORMAL|MASTER|REPLICA|PUBSUB)",
            "      Return clients of specified type.",
            "REPLY (ON|OFF|SKIP)",
            "    Control the replies sent to the current connection.",
            "SETNAME <name>",
            "    Assign the name <name> to the current connection.",
            "SETINFO <option> <value>",
            "    Set client meta attr. Options are:",
            "    * LIB-NAME: the client lib name.",
            "    * LIB-VER: the client lib version.",
            "GETREDIR",
            "    Always returns -1: key tracking is not supported.",
            "TRACKING (ON|OFF)",
            "    Accepts only OFF: key tracking is not supported.",
            "TRACKINGINFO",
            "    Reports that key tracking is off.",
            "UNBLOCK <clientid> [TIMEOUT|ERROR]",
            "    End the wait of a blocked client, as if its timeout had expired or with an error.",
            "PAUSE <timeout> [WRITE|ALL]",
            "    Suspend all, or just write, clients of this node for <timeout> milliseconds.",
            "UNPAUSE",
            "    Stop the current client pause, resuming traffic.",
            "NO-EVICT (ON|OFF)",
            "    Protect current client connection from eviction.",
            "NO-TOUCH (ON|OFF)",
            "    Will not touch LRU/LFU stats when this mode is on.");

    /**
     * Checks that a name is printable and has no spaces, so that clients can parse the lines of {@code CLIENT LIST}.
     */
    static void checkName(Call call, int index, String what) {
        for (byte b : call.raw(index)) {
            if (b < '!' || b > '~') {
                throw new CommandException("ERR " + what + " cannot contain spaces, newlines or special characters.");
            }
        }
    }

    private static void setInfo(Call call) {
        boolean version = call.is(2, "lib-ver");
        String option = CommandTable.quoted(call.raw(2), Integer.MAX_VALUE);
        if (!version && !call.is(2, "lib-name")) {
            throw new CommandException("ERR Unrecognized option '" + option + "'");
        }
        checkName(call, 3, option);
        call.client().library(version, call.latin1(3));
        call.reply(Replies.OK);
    }

    private static void onOff(Call call, char flag) {
        boolean on = call.is(2, "on");
        if (!on && !call.is(2, "off")) {
            throw CommandException.syntax();
        }
        call.client().flag(flag, on);
        call.reply(Replies.OK);
    }

    private static void replies(Call call) {
        if (call.is(2, "on")) {
            call.client().replies(ClientState.ReplyMode.ON);
            call.reply(Replies.OK);
        } else if (call.is(2, "off")) {
            call.client().replies(ClientState.ReplyMode.OFF);
            call.reply(Replies.NONE);
        } else if (call.is(2, "skip")) {
            call.client().replies(ClientState.ReplyMode.SKIP_NEXT);
            call.reply(Replies.NONE);
        } else {
            throw CommandException.syntax();
        }
    }

    private void list(Call call) {
        Predicate<ClientState> wanted = client -> true;
        if (call.size() == 4 && call.is(2, "type")) {
            wanted = ofType(call, 3);
        } else if (call.size() > 3 && call.is(2, "id")) {
            List<Long> ids = new ArrayList<>();
            for (int i = 3; i < call.size(); i++) {
                ids.add(call.integer(i, "ERR Invalid client ID"));
            }
            wanted = client -> ids.contains(client.id());
        } else if (call.size() != 2) {
            throw CommandException.syntax();
        }
        StringBuilder lines = new StringBuilder();
        for (ClientState client : server.clients()) {
            if (wanted.test(client)) {
                lines.append(client.describe()).append('\n');
            }
        }
        call.reply(Reply.verbatim(lines.toString()));
    }

    /** Returns a filter for the client type that an argument names. The adapter has no replication clients. */
    private static Predicate<ClientState> ofType(Call call, int index) {
        return switch (call.text(index).toLowerCase(Locale.ROOT)) {
            case "normal" -> client -> !client.subscriber().isSubscribed();
            case "pubsub" -> client -> client.subscriber().isSubscribed();
            case "master", "slave", "replica" -> client -> false;
            default ->
                throw new CommandException(
                        "ERR Unknown client type '" + CommandTable.quoted(call.raw(index), Integer.MAX_VALUE) + "'");
        };
    }

    private void kill(Call call) {
        Predicate<ClientState> wanted = client -> true;
        boolean skipSelf = true;
        if (call.size() == 3) {
            String address = call.text(2);
            wanted = client -> client.remoteAddress().equals(address);
            skipSelf = false;
        }
        for (int i = 2; call.size() > 3 && i < call.size(); i += 2) {
            if (i + 1 >= call.size()) {
                throw CommandException.syntax();
            }
            String value = call.text(i + 1);
            if (call.is(i, "id")) {
                long id = call.integer(i + 1, "ERR client-id should be greater than 0");
                if (id < 1) {
                    throw new CommandException("ERR client-id should be greater than 0");
                }
                wanted = wanted.and(client -> client.id() == id);
            } else if (call.is(i, "type")) {
                wanted = wanted.and(ofType(call, i + 1));
            } else if (call.is(i, "addr")) {
                wanted = wanted.and(client -> client.remoteAddress().equals(value));
            } else if (call.is(i, "laddr")) {
                wanted = wanted.and(client -> client.localAddress().equals(value));
            } else if (call.is(i, "user")) {
                wanted = wanted.and(ofUser(call.latin1(i + 1)));
            } else if (call.is(i, "skipme") && (call.is(i + 1, "yes") || call.is(i + 1, "no"))) {
                skipSelf = call.is(i + 1, "yes");
            } else {
                throw CommandException.syntax();
            }
        }
        int killed = killAll(call.client(), wanted, skipSelf);
        if (call.size() > 3) {
            call.reply(Reply.integer(killed));
        } else if (killed > 0) {
            call.reply(Replies.OK);
        } else {
            throw new CommandException("ERR No such client");
        }
    }

    private Predicate<ClientState> ofUser(String name) {
        if (server.config().users().named(name) == null) {
            throw new CommandException("ERR No such user '" + name + "'");
        }
        return client -> {
            User user = client.user();
            return user != null && user.name().equals(name);
        };
    }

    private int killAll(ClientState self, Predicate<ClientState> wanted, boolean skipSelf) {
        int killed = 0;
        for (ClientState client : server.clients()) {
            if (!wanted.test(client) || (client == self && skipSelf)) {
                continue;
            }
            if (client == self) {
                client.closeAfterReplies();
            } else {
                client.kill();
            }
            killed++;
        }
        return killed;
    }
}
