package io.elastickv.redis.internal.acl;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.redis.internal.glob.Glob;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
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
 * What a user's rules come to. Names and patterns are bytes to Redis, so here they are strings with one character for
 * each byte (Latin-1). Of passwords only the SHA-256 is kept. Thread-safe; its answers never change.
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
    /** Begins with {@code +@all} or {@code -@all}; the last rule that names a command decides. */
    private final List<String> commands;

    private final Map<String, Boolean> decided = new ConcurrentHashMap<>();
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
        this.commands = List.copyOf(commands);
        patterns.forEach(
                (text, access) -> keys.add(new KeyPattern(text, Glob.of(text.getBytes(ISO_8859_1), false), access)));
        this.allKeys = patterns.get("*") == Access.READ_WRITE;
        this.unrestricted = allKeys && commands.stream().allMatch(rule -> rule.startsWith("+"));
    }

    /** What {@code AUTH} is given. */
    public String name() {
        return name;
    }

    /** Whether anybody can authenticate as this user. */
    public boolean on() {
        return on;
    }

    /** Whether any password will do. */
    public boolean noPassword() {
        return noPassword;
    }

    /** Whether all commands are allowed on all keys, so that nothing needs to be checked. */
    public boolean unrestricted() {
        return unrestricted;
    }

    /** Compares with all passwords, in a time that does not depend on how much of which one is right. */
    boolean accepts(byte[] password) {
        byte[] given = hash(password).getBytes(ISO_8859_1);
        boolean found = noPassword;
        for (String hash : hashes) {
            found |= MessageDigest.isEqual(given, hash.getBytes(ISO_8859_1));
        }
        return found && on;
    }

    static String hash(byte[] password) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(password));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("Every Java platform has SHA-256", e);
        }
    }

    /**
     * Whether a command is allowed.
     *
     * @param command one that exists, as {@code get} or {@code client|list}: the answer is remembered
     * @param categories the command's, each with its {@code @}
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

    /** As in Redis, one pattern must allow all that is needed. */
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

    /** As in {@code ACL GETUSER}. */
    public List<String> flags() {
        String state = on ? "on" : "off";
        return noPassword ? List.of(state, "nopass") : List.of(state);
    }

    /** The SHA-256 of each password, in hexadecimal digits. */
    public List<String> hashes() {
        return hashes;
    }

    /** As in {@code ACL GETUSER}. */
    public String commandRules() {
        return String.join(" ", commands);
    }

    /** As in {@code ACL GETUSER}. */
    public String keyRules() {
        return allKeys ? "~*" : keys.stream().map(KeyPattern::rule).collect(Collectors.joining(" "));
    }

    /** As in {@code ACL GETUSER}. There are no channels, so these rules decide nothing. */
    public String channelRules() {
        return String.join(" ", channels);
    }

    /** The line of an ACL file that defines this user. */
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
