package io.elastickv.redis.internal.command.syntax;

import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.List;

/** Builds the replies of the {@code HELP} subcommands. */
public final class Help {

    private Help() {}

    /**
     * Returns the reply to a command's {@code HELP} subcommand: a heading that names the command, then {@code lines},
     * and then two lines that describe {@code HELP} itself.
     */
    public static Reply reply(String command, List<String> lines) {
        List<Reply> replies = new ArrayList<>(lines.size() + 3);
        replies.add(Reply.simple(command + " <subcommand> [<arg> [value] [opt] ...]. Subcommands are:"));
        lines.forEach(line -> replies.add(Reply.simple(line)));
        replies.add(Reply.simple("HELP"));
        replies.add(Reply.simple("    Prints this help."));
        return Reply.array(replies);
    }
}
