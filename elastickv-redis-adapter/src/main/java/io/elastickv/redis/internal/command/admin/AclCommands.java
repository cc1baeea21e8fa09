package io.elastickv.redis.internal.command.admin;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.redis.internal.acl.User;
import io.elastickv.redis.internal.acl.Users;
import io.elastickv.redis.internal.acl.Vocabulary;
import io.elastickv.redis.internal.command.Call;
import io.elastickv.redis.internal.command.ClientState;
import io.elastickv.redis.internal.command.CommandDescriptions;
import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.Permissions;
import io.elastickv.redis.internal.command.Server;
import io.elastickv.redis.internal.command.syntax.Ascii;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.MapReply;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.io.UncheckedIOException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Implements {@code ACL}, which describes the users of this adapter and reloads their ACL file. */
public final class AclCommands {

    private static final String FLAGS = "noscript loading stale";
    private static final String ADMIN_FLAGS = "admin noscript loading stale";
    private static final int MAX_PASSWORD_BITS = 4096;

    private static final List<String> HELP = List.of(
            "CAT [<category>]",
            "    List all commands that belong to <category>, or all command categories",
            "    when no category is specified.",
            "DRYRUN <username> <command> [<arg> ...]",
            "    Returns whether the user can execute the given command without executing the command.",
            "GETUSER <username>",
            "    Get the user's details.",
            "GENPASS [<bits>]",
            "    Generate a secure 256-bit user password. The optional `bits` argument can",
            "    be used to specify a different size.",
            "LIST",
            "    Show users details in config file format.",
            "LOAD",
            "    Reload this node's users from the ACL file.",
            "USERS",
            "    List all the registered usernames.",
            "WHOAMI",
            "    Return the current connection username.");

    private final Server server;
    private final Users users;
    private final CommandTable table;
    private final SecureRandom random = new SecureRandom();

    public AclCommands(Server server, CommandTable table) {
        this.server = server;
        this.users = server.config().users();
        this.table = table;
    }

    public void define() {
        table.refuse(
                "ERR users are configuration of each node: change its ACL file and send it ACL LOAD",
                "acl|setuser",
                "acl|deluser",
                "acl|save");
        table.refuse("ERR ACL LOG is not supported: see the node's log and INFO errorstats", "acl|log");
        CommandSpec acl = table.container("acl", "server", "6.0.0", "Inspects and reloads this adapter's users.");
        acl.sub("whoami", 2, "6.0.0", FLAGS, "Returns this connection's user.")
                .does(call -> call.reply(
                        bulk(Objects.requireNonNull(call.client().user()).name())));
        acl.sub("users", 2, "6.0.0", ADMIN_FLAGS, "Lists the users' names.")
                .does(call -> call.reply(array(users.all().stream().map(User::name))));
        acl.sub("list", 2, "6.0.0", ADMIN_FLAGS, "Lists the users in ACL file format.")
                .does(call -> call.reply(array(users.all().stream().map(User::line))));
        acl.sub("getuser", 3, "6.0.0", ADMIN_FLAGS, "Returns a user's rules.")
                .syntax("username")
                .does(this::getUser);
        acl.sub("cat", -2, "6.0.0", FLAGS, "Lists the categories, or the commands of one.")
                .syntax("[categoryname]")
                .does(this::categories);
        acl.sub("dryrun", -4, "7.0.0", ADMIN_FLAGS, "Checks whether a user may run a command.")
                .syntax("username command [arg [arg ...]]")
                .does(this::dryRun);
        acl.sub("genpass", -2, "6.0.0", FLAGS, "Generates a random password.")
                .syntax("[bits]")
                .does(this::generatePassword);
        acl.sub("load", 2, "6.0.0", ADMIN_FLAGS, "Reloads this node's ACL file.")
                .alone()
                .does(this::load);
        acl.help("6.0.0", HELP);
    }

    private void getUser(Call call) {
        User user = users.named(call.latin1(2));
        if (user == null) {
            call.reply(Replies.NULL);
            return;
        }
        call.reply(new MapReply()
                .add(
                        "flags",
                        new Reply.Group(
                                user.flags().stream().map(AclCommands::bulk).toList()))
                .add("passwords", array(user.hashes().stream()))
                .add("commands", bulk(user.commandRules()))
                .add("keys", bulk(user.keyRules()))
                .add("channels", bulk(user.channelRules()))
                .add("selectors", Replies.EMPTY_ARRAY)
                .toReply());
    }

    private void categories(Call call) {
        if (!hasOption(call)) {
            call.reply(array(Vocabulary.CATEGORIES.stream()));
            return;
        }
        String category = Ascii.lower(call.raw(2));
        if (!Vocabulary.CATEGORIES.contains(category)) {
            throw new CommandException("ERR Unknown category '" + CommandTable.quoted(call.raw(2), 128) + "'");
        }
        call.reply(array(table.withSubcommands()
                .filter(spec -> CommandDescriptions.categories(spec).contains("@" + category))
                .map(CommandSpec::fullName)));
    }

    private void dryRun(Call call) {
        User user = users.named(call.latin1(2));
        if (user == null) {
            throw new CommandException("ERR User '" + call.latin1(2) + "' not found");
        }
        byte[][] arguments = Arrays.copyOfRange(call.arguments(), 3, call.size());
        if (table.find(arguments) == null) {
            throw new CommandException("ERR Command '" + call.latin1(3) + "' not found");
        }
        CommandSpec spec = table.resolve(arguments);
        byte[] key = Permissions.forbiddenKey(user, spec, arguments);
        byte[] channel = Permissions.forbiddenChannel(user, spec, arguments);
        if (!Permissions.mayRun(user, spec)) {
            call.reply(bulk("This user has no permissions to run the '" + spec.fullName() + "' command"));
        } else if (key != null) {
            call.reply(bulk("This user has no permissions to access the '" + new String(key, ISO_8859_1) + "' key"));
        } else if (channel != null) {
            call.reply(bulk(
                    "This user has no permissions to access the '" + new String(channel, ISO_8859_1) + "' channel"));
        } else {
            call.reply(Replies.OK);
        }
    }

    private void generatePassword(Call call) {
        long bits = hasOption(call) ? call.integer(2) : 256;
        if (bits < 1 || bits > MAX_PASSWORD_BITS) {
            throw new CommandException("ERR ACL GENPASS argument must be the number of bits for the output password,"
                    + " a positive number up to " + MAX_PASSWORD_BITS);
        }
        int digits = (int) (bits + 3) / 4;
        byte[] bytes = new byte[(digits + 1) / 2];
        random.nextBytes(bytes);
        call.reply(bulk(HexFormat.of().formatHex(bytes).substring(0, digits)));
    }

    private void load(Call call) {
        if (users.file() == null) {
            throw new CommandException("ERR This Redis instance is not configured to use an ACL file."
                    + " Name one with aclFile() of the adapter's builder.");
        }
        ClientState sender = call.client();
        call.reply(server.offLoop(() -> loadFor(sender)));
    }

    /**
     * Reloads the ACL file and disconnects the clients whose accounts the reload has revoked, as well as the
     * subscribers that have lost a channel. One client with a revoked account is exempt: the sender of {@code ACL LOAD}
     * stays connected, so that it receives the reply. If the sender's account was revoked, the sender cannot run any
     * further commands with that account.
     */
    private Reply loadFor(ClientState sender) {
        try {
            users.load();
        } catch (IllegalArgumentException | UncheckedIOException e) {
            return Reply.error("ERR " + e.getMessage() + ". The users are as they were.");
        }
        for (ClientState client : server.clients()) {
            User user = client.user();
            if (user != null && !user.on() && client.id() != sender.id()) {
                client.kill();
            } else {
                client.subscriber().checkPermissions();
            }
        }
        return Replies.OK;
    }

    /**
     * Returns whether the call includes the subcommand's optional argument. Throws an exception if the call has more
     * than one such argument.
     */
    private static boolean hasOption(Call call) {
        if (call.size() > 3) {
            throw new CommandException(
                    "ERR unknown subcommand or wrong number of arguments for '" + call.text(1) + "'. Try ACL HELP.");
        }
        return call.size() == 3;
    }

    private static Reply bulk(String latin1) {
        return Reply.bulk(latin1.getBytes(ISO_8859_1));
    }

    private static Reply array(Stream<String> latin1) {
        return Reply.array(latin1.map(AclCommands::bulk).toList());
    }
}
