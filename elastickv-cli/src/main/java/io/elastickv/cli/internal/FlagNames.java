package io.elastickv.cli.internal;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Adapts the library's error messages to the command-line tool. The library's messages name builder settings and Java
 * methods, and this class replaces those names with the tool's options and commands.
 *
 * <p>Some error messages arrive from other nodes only as text, so this class searches the text for the names to
 * replace. Each search pattern is a whole phrase, so that the name of a file, key or node does not match by accident.
 */
public final class FlagNames {

    /** Matches the start of a message about an invalid setting, such as {@code "timeout = PT0S: "}. */
    private static final Pattern SETTING = Pattern.compile("^(address: host|\\w+)(?: = \\[?(.*?)]?)?(?=: | is )");

    private static final Pattern ISO_DURATION =
            Pattern.compile("\\bPT(?=\\d)(\\d{1,12}H)?(\\d{1,2}M)?(\\d{1,2}(\\.\\d{1,9})?S)?\\b");
    private static final Pattern ELAPSED = Pattern.compile("(?<= after | within )" + ISO_DURATION.pattern());

    private static final Map<String, String> FLAGS = Map.of(
            "requestTimeout", "--timeout",
            "seeds", "--seeds",
            "address", "--host",
            "address: host", "--host",
            "sharedSecret", "--secret (or ELASTICKV_SHARED_SECRET)",
            "tls", "--tls",
            "requireName", "--tls-name",
            "expiry", "--ttl",
            "replicas", "replication");

    /**
     * Matches the name of a Java method in two error messages of the jgroups-raft engine: "NAME is not available with
     * ..." and "... engine supports NAME; ...".
     */
    private static final Pattern METHOD =
            Pattern.compile("^\\w+(?= is not available with)|(?<=engine supports )\\w+(?=;)");

    private static final Map<String, String> COMMANDS = Map.of(
            "splitShard", "split",
            "mergeShards", "merge",
            "moveReplica", "move",
            "setReplicationFactor", "replication",
            "setAutomation", "rebalance",
            "cancelDrain", "drain --cancel",
            "holdUpgrade", "upgrade hold",
            "resumeUpgrade", "upgrade resume",
            "goOnWithout", "go-on-without",
            "lostMajorities", "go-on-without");

    private static final List<Map.Entry<String, String>> PHRASES = List.of(
            Map.entry("use OVER_EXISTING", "use --over-existing"),
            Map.entry("with OVER_EXISTING", "with --over-existing"),
            Map.entry("automation is OFF", "automation is off"),
            Map.entry("set automation to REPAIRS first", "run 'rebalance repairs' first"),
            Map.entry("call addReplica", "run add-replica"),
            Map.entry("addReplica and removeReplica", "add-replica and remove-replica"),
            Map.entry("(ClusterAdmin.goOnWithout)", "(see go-on-without --help)"),
            Map.entry(
                    "give all nodes tls(...) or the same sharedSecret(...)",
                    "all nodes need certificates (--tls) or the same secret (--secret)"),
            Map.entry("use Tls.requireName", "use --tls-name"),
            Map.entry("check the seeds", "check --seeds"),
            Map.entry("; give the port as the second argument", "; leave out the port"),
            Map.entry(", and pass the wildcard address to bindAddress", ""),
            Map.entry("Set the node's address to", "Set --host to"),
            Map.entry(" If the node is behind NAT, set bindAddress to a local interface instead", ""));

    private FlagNames() {}

    /**
     * Rewrites the message with which a command has failed.
     *
     * @param timeoutFlag the option that sets the timeout of that command
     */
    public static String inError(String message, String timeoutFlag) {
        String text = inText(message).replace("use a longer timeout", "use a longer " + timeoutFlag);
        Matcher setting = SETTING.matcher(text);
        if (!setting.find()) {
            return text;
        }
        String flag = setting.group(1).equals("timeout") ? timeoutFlag : FLAGS.get(setting.group(1));
        if (flag == null) {
            return text;
        }
        String value = setting.group(2) == null ? "" : " " + setting.group(2).replace(", ", ",");
        return ISO_DURATION
                .matcher(flag + value + text.substring(setting.end()))
                .replaceAll(FlagNames::duration);
    }

    private static String duration(MatchResult found) {
        return ClientArguments.format(Duration.parse(found.group()));
    }

    /** Rewrites the advice in a warning or a log message. */
    public static String inText(String message) {
        String text = METHOD.matcher(message).replaceAll(found -> COMMANDS.getOrDefault(found.group(), found.group()));
        text = ELAPSED.matcher(text).replaceAll(FlagNames::duration);
        for (Map.Entry<String, String> phrase : PHRASES) {
            text = text.replace(phrase.getKey(), phrase.getValue());
        }
        return text;
    }
}
