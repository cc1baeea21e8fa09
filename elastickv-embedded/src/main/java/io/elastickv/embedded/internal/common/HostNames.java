package io.elastickv.embedded.internal.common;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Locale;

/**
 * Looks host names up anew. The JVM remembers an answer for 30 s, too long for a node that has moved, and that setting
 * belongs to the application. But it remembers each spelling by itself, while DNS ignores case; so the spelling changes
 * every second.
 */
public final class HostNames {
    /** Gives 64 spellings: more seconds than the JVM remembers one, and a bound on what it keeps. */
    private static final int VARIED_LETTERS = 6;

    private HostNames() {}

    /** All addresses of a host; blocks. */
    public static List<InetAddress> lookUp(String host) throws UnknownHostException {
        try {
            return List.of(InetAddress.getAllByName(spelling(host, System.nanoTime() / 1_000_000_000L)));
        } catch (UnknownHostException e) {
            // Some hosts files are searched with regard to case, and so is the interface in an IPv6 address.
            return List.of(InetAddress.getAllByName(host));
        }
    }

    private static String spelling(String host, long second) {
        char[] letters = host.toLowerCase(Locale.ROOT).toCharArray();
        int varied = 0;
        for (int i = 0; i < letters.length && varied < VARIED_LETTERS; i++) {
            if (letters[i] >= 'a' && letters[i] <= 'z' && ((second >> varied++) & 1) == 1) {
                letters[i] = Character.toUpperCase(letters[i]);
            }
        }
        return new String(letters);
    }
}
