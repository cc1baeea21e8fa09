package io.elastickv.redis.internal.acl;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Reads a file in the format of Redis's {@code aclfile}. Error messages give the line number but never the text of the
 * line.
 */
final class AclFile {

    private static final String BYTE_ORDER_MARK = new String("\uFEFF".getBytes(UTF_8), ISO_8859_1);

    private AclFile() {}

    /** Returns the file's users by name. The file must not define any of the names in {@code taken}. */
    static Map<String, User> read(Path file, Set<String> taken) {
        String text;
        try {
            text = Files.readString(file, ISO_8859_1);
        } catch (IOException e) {
            throw new UncheckedIOException("aclFile = " + file + ": can't be read: " + e, e);
        }
        List<String> lines = text.substring(text.startsWith(BYTE_ORDER_MARK) ? BYTE_ORDER_MARK.length() : 0)
                .lines()
                .toList();
        Map<String, User> users = new HashMap<>();
        for (int i = 0; i < lines.size(); i++) {
            try {
                add(AclRules.words(lines.get(i)), users, taken);
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException(
                        "aclFile = " + file + ": line " + (i + 1) + ": " + e.getMessage(), e);
            }
        }
        return users;
    }

    private static void add(List<String> words, Map<String, User> users, Set<String> taken) {
        if (words.isEmpty() || words.get(0).startsWith("#")) {
            return;
        }
        if (words.size() < 2 || !words.get(0).equals("user")) {
            throw new IllegalArgumentException("expected \"user <name> <rules>\" in UTF-8");
        }
        User user = AclRules.parse(words.get(1), words.subList(2, words.size()));
        if (taken.contains(user.name())) {
            throw new IllegalArgumentException(
                    "the builder defines this user too, with user() or password(); define the user either in"
                            + " the ACL file or in the adapter's builder");
        }
        if (users.put(user.name(), user) != null) {
            throw new IllegalArgumentException("an earlier line defines this user too");
        }
    }
}
