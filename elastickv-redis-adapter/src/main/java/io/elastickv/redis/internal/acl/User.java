package io.elastickv.redis.internal.acl;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.embedded.internal.shared.Hashes;
import io.elastickv.redis.internal.glob.Glob;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * A user and the permissions that result from the user's rules. Redis treats names and patterns as bytes, so this class
 * stores them as Latin-1 strings with one character per byte. Passwords are stored only as SHA-256 hashes. Thread-safe
 * and effectively immutable.
 */
public final class User {

    private record KeyPattern(String text, Glob glob, Access access) {
        String rule() {
            return (access == Access.READ_WRITE ? "~" : access == Access.READ ? "%R~" : "%W~") + text;
        }
    }

    private final String name;
    private final boolean on;
    private final boolean noPassword;
    private final List<String> hashes;
    private final List<KeyPattern> keys = new ArrayList<>();
    private final List<String> channels;
    /** The command rules, starting with {@code +@all} or {@code -@all}. The last rule that matches a command wins. */
    private final List<String> commands;

    private final Map<String, Boolean> decided = new ConcurrentHashMap<>();
    private final List<Glob> channelPatterns;
    private final boolean allChannels;
    private final boolean allKeys;
    private final boolean unrestricted;

    User(
            String name,
            boolean on,
            boolean noPassword,
            Collection<String> hashes,
            Map<String, Access> patterns,
            Collection<String> channels,
            Collection<String> commands) {
        this.name = name;
        this.on = on;
        this.noPassword = noPassword;
        this.hashes = List.copyOf(hashes);
        this.channels = List.copyOf(channels);
        this.channelPatterns = channels.stream()
                .map(rule -> Glob.of(rule.substring(1).getBytes(ISO_8859_1), false))
                .toList();
        this.allChannels = channels.contains("&*");
        this.commands = List.copyOf(commands);
        patterns.forEach(
                (text, access) -> keys.add(new KeyPattern(text, Glob.of(text.getBytes(ISO_8859_1), false), access)));
        this.allKeys = patterns.get("*") == Access.READ_WRITE;
        this.unrestricted = allKeys && commands.stream().allMatch(rule -> rule.startsWith("+"));
    }

    /** Returns the user name that clients pass to {@code AUTH}. */
    public String name() {
        return name;
    }

    /** Returns whether the user is enabled. Clients can authenticate only as an enabled user. */
    public boolean on() {
        return on;
    }

    /** Returns whether the user accepts any password. */
    public boolean noPassword() {
        return noPassword;
    }

    /** Returns whether the user may run all commands on all keys. Channels have separate rules. */
    public boolean unrestricted() {
        return unrestricted;
    }

    /**
     * Returns whether the user is enabled and accepts the password. The comparison takes the same time regardless of
     * which password matches or how much of it matches.
     */
    boolean accepts(byte[] password) {
        byte[] given = hash(password).getBytes(ISO_8859_1);
        boolean found = noPassword;
        for (String hash : hashes) {
            found |= MessageDigest.isEqual(given, hash.getBytes(ISO_8859_1));
        }
        return found && on;
    }

    static String hash(byte[] password) {
        return HexFormat.of().formatHex(Hashes.sha256().digest(password));
    }

    /**
     * Returns whether the user may run a command.
     *
     * @param command the full name of an existing command, such as {@code get} or {@code client|list}. Do not pass
     *     unknown names, because this method caches a result for every name.
     * @param categories supplies the command's categories, each with a leading {@code @}
     */
    public boolean mayRun(String command, Supplier<Set<String>> categories) {
        Boolean allowed = decided.get(command);
        if (allowed == null) {
            allowed = decide(command, categories.get());
            decided.put(command, allowed);
        }
        return allowed;
    }

    private boolean decide(String command, Set<String> categories) {
        boolean allowed = false;
        for (String rule : commands) {
            String named = rule.substring(1);
            if (named.equals("@all")
                    || categories.contains(named)
                    || command.equals(named)
                    || command.startsWith(named + "|")) {
                allowed = rule.startsWith("+");
            }
        }
        return allowed;
    }

    /**
     * Returns whether the user may access a key. As in Redis, a single pattern must grant all of the required access.
     */
    public boolean mayAccess(byte[] key, Access needed) {
        if (allKeys) {
            return true;
        }
        for (KeyPattern pattern : keys) {
            if (pattern.access().covers(needed) && pattern.glob().matches(key)) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether the user may use all channels. */
    public boolean allChannels() {
        return allChannels;
    }

    /**
     * Returns whether the user may publish or subscribe to a channel.
     *
     * @param isPattern whether the name is a pattern for {@code PSUBSCRIBE}. As in Redis, a pattern is allowed only if
     *     it equals one of the user's patterns, or if the user may use all channels.
     */
    public boolean mayUseChannel(byte[] name, boolean isPattern) {
        return allChannels
                || (isPattern
                        ? channels.contains("&" + new String(name, ISO_8859_1))
                        : channelPatterns.stream().anyMatch(pattern -> pattern.matches(name)));
    }

    /** Returns the user's flags in the format of {@code ACL GETUSER}. */
    public List<String> flags() {
        String state = on ? "on" : "off";
        return noPassword ? List.of(state, "nopass") : List.of(state);
    }

    /** Returns the hexadecimal SHA-256 hash of each password. */
    public List<String> hashes() {
        return hashes;
    }

    /** Returns the command rules in the format of {@code ACL GETUSER}. */
    public String commandRules() {
        return String.join(" ", commands);
    }

    /** Returns the key rules in the format of {@code ACL GETUSER}. */
    public String keyRules() {
        return allKeys ? "~*" : keys.stream().map(KeyPattern::rule).collect(Collectors.joining(" "));
    }

    /** Returns the channel rules in the format of {@code ACL GETUSER}. */
    public String channelRules() {
        return String.join(" ", channels);
    }

    /** Returns the ACL file line that defines this user. */
    public String line() {
        List<String> words = new ArrayList<>(List.of("user", name));
        words.addAll(flags());
        hashes.forEach(hash -> words.add("#" + hash));
        if (!keys.isEmpty()) {
            words.add(keyRules());
        }
        if (!channels.contains("&*")) {
            words.add("resetchannels");
        }
        words.addAll(channels);
        words.addAll(commands);
        return String.join(" ", words);
    }
}
