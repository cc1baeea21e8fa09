package io.elastickv.redis.internal.acl;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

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
 * Reads the rules of a user as Redis' {@code ACL SETUSER} does, from left to right. An error tells a rule's number and
 * never its text: any word may be a password that lacks its {@code >}, or the rest of one with a space.
 */
public final class Rules {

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

    private Rules() {}

    /**
     * The user that {@code rules} define; both texts count as their bytes in UTF-8.
     *
     * @throws IllegalArgumentException if the name or a rule is not valid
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
        Rules rules = new Rules();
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

    /** Where the name was forgotten, a password would become one, and names are shown and logged. */
    private static String checkName(String name) {
        require(NAME.matcher(name).matches(), "a user's name must be one word that does not begin with > or #");
        return name;
    }

    private void apply(String rule) {
        String lower = rule.toLowerCase(Locale.ROOT);
        String rest = rule.substring(1);
        switch (rule.charAt(0)) {
            case '>' -> addPassword(hashOf(rest));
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
            case '(' -> throw new IllegalArgumentException("selectors are not supported: define a user for each");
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
                // Files made for Redis have these; there is no RESTORE and no selector for them to act on.
            }
            default -> throw new IllegalArgumentException("unknown rule (a password begins with > and has no spaces)");
        }
    }

    /** Redis takes an empty password, but that is mostly a variable that was not set. */
    private static String hashOf(String password) {
        require(!password.isEmpty(), "the password is empty: say nopass if that is meant");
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
        require(all || keys.get("*") != Access.READ_WRITE, "all keys are allowed already: say resetkeys first");
        keys.merge(pattern, access, Access::plus);
    }

    private void addChannels(String rule) {
        if (rule.equals("&*")) {
            channels.clear();
        }
        require(!channels.contains("&*"), "all channels are allowed already: say resetchannels first");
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
