package io.elastickv.redis.internal.acl;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.shared.Placeholders;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses the rules of a user from left to right, as Redis's {@code ACL SETUSER} does.
 *
 * <p>An error message gives the position of the invalid rule but never its text, because the text could be a password.
 * For example, a password looks like an invalid rule if its leading {@code >} is missing, or if a space has split it
 * into two words.
 */
public final class AclRules {

    private static final Pattern WORD = Pattern.compile("\\S+");
    private static final Pattern NAME = Pattern.compile("(?![>#])[^\\s\\p{Cntrl}]+");
    private static final Pattern HASH = Pattern.compile("[0-9a-f]{64}");
    private static final Pattern ACCESS = Pattern.compile("%([rw]+)~");

    private boolean on;
    private boolean noPassword;
    private final Set<String> hashes = new LinkedHashSet<>();
    private final Map<String, Access> keys = new LinkedHashMap<>();
    private final Set<String> channels = new LinkedHashSet<>();
    private final List<String> commands = new ArrayList<>(List.of("-@all"));

    private AclRules() {}

    /**
     * Returns the user that {@code rules} define. The name and the rules are interpreted as their UTF-8 bytes.
     *
     * @throws IllegalArgumentException if the name or a rule is invalid
     */
    public static User parse(String name, String rules) {
        String bytes = checkName(asBytes(name));
        try {
            return parse(bytes, words(asBytes(rules)));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("user = " + name + ": " + e.getMessage(), e);
        }
    }

    static User parse(String name, List<String> words) {
        checkName(name);
        AclRules rules = new AclRules();
        for (int i = 0; i < words.size(); i++) {
            try {
                rules.apply(words.get(i));
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException("rule " + (i + 1) + ": " + e.getMessage(), e);
            }
        }
        return new User(name, rules.on, rules.noPassword, rules.hashes, rules.keys, rules.channels, rules.commands);
    }

    static List<String> words(String text) {
        return WORD.matcher(text).results().map(MatchResult::group).toList();
    }

    private static String asBytes(String text) {
        return new String(text.getBytes(UTF_8), ISO_8859_1);
    }

    /**
     * Rejects a user name that looks like a password rule. If somebody forgot to write the name, the password rule that
     * follows would be taken as the name. The password would then leak, because names are displayed and logged.
     */
    private static String checkName(String name) {
        require(NAME.matcher(name).matches(), "a user's name must be one word that does not begin with > or #");
        return name;
    }

    private void apply(String rule) {
        String lower = rule.toLowerCase(Locale.ROOT);
        String rest = rule.substring(1);
        switch (rule.charAt(0)) {
            case '>' -> addPassword(hashOf(Placeholders.requireResolved("password", rest)));
            case '#' -> addPassword(checkHash(rest));
            case '<' -> removePassword(hashOf(rest));
            case '!' -> removePassword(checkHash(rest));
            case '~' -> addKeys(rest, Access.READ_WRITE);
            case '%' -> {
                Matcher access = ACCESS.matcher(lower);
                require(access.lookingAt(), "expected %R~, %W~ or %RW~ and a pattern");
                String letters = access.group(1);
                addKeys(rule.substring(access.end()), Access.of(letters.contains("r"), letters.contains("w")));
            }
            case '&' -> addChannels(rule);
            case '+', '-' -> addCommands(lower);
            case '(' ->
                throw new IllegalArgumentException(
                        "selectors are not supported: define a separate user for each selector");
            default -> applyKeyword(lower);
        }
    }

    private void applyKeyword(String word) {
        switch (word) {
            case "on", "off" -> on = word.equals("on");
            case "nopass", "resetpass" -> {
                hashes.clear();
                noPassword = word.equals("nopass");
            }
            case "allkeys" -> apply("~*");
            case "resetkeys" -> keys.clear();
            case "allchannels" -> apply("&*");
            case "resetchannels" -> channels.clear();
            case "allcommands" -> apply("+@all");
            case "nocommands" -> apply("-@all");
            case "reset" ->
                words("off resetpass resetkeys resetchannels nocommands").forEach(this::apply);
            case "sanitize-payload", "skip-sanitize-payload", "clearselectors" -> {
                // Accept these rules because ACL files written for Redis contain them. The rules have no effect,
                // because the adapter supports neither the RESTORE command nor ACL selectors.
            }
            default -> throw new IllegalArgumentException("unknown rule (a password begins with > and has no spaces)");
        }
    }

    /** Hashes a password. Unlike Redis, rejects an empty password, which usually comes from an unset variable. */
    private static String hashOf(String password) {
        require(!password.isEmpty(), "the password is empty: use nopass for a user without a password");
        return User.hash(password.getBytes(ISO_8859_1));
    }

    private static String checkHash(String hash) {
        require(
                HASH.matcher(hash).matches(),
                "a hash must be 64 hexadecimal digits in lower case (a comment needs a line of its own)");
        return hash;
    }

    private void addPassword(String hash) {
        hashes.add(hash);
        noPassword = false;
    }

    private void removePassword(String hash) {
        require(hashes.remove(hash), "the user has no such password to remove");
    }

    private void addKeys(String pattern, Access access) {
        boolean all = pattern.equals("*") && access == Access.READ_WRITE;
        require(
                all || keys.get("*") != Access.READ_WRITE,
                "all keys are allowed already: add resetkeys before this rule");
        keys.merge(pattern, access, Access::plus);
    }

    private void addChannels(String rule) {
        if (rule.equals("&*")) {
            channels.clear();
        }
        require(!channels.contains("&*"), "all channels are allowed already: add resetchannels before this rule");
        channels.add(rule);
    }

    private void addCommands(String rule) {
        String named = rule.substring(1);
        if (named.equals("@all")) {
            commands.clear();
        } else if (named.startsWith("@")) {
            require(Vocabulary.CATEGORIES.contains(named.substring(1)), "unknown category");
        } else if (named.contains("|")) {
            require(Vocabulary.isCommand(named), "unknown subcommand (rules on a first argument are not supported)");
        } else {
            require(Vocabulary.isCommand(named), "unknown command");
        }
        commands.add(rule);
    }

    private static void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new IllegalArgumentException(otherwise);
        }
    }
}
