package io.elastickv.embedded.internal.common;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/**
 * Resolves host names without the JVM's DNS cache. The JVM caches an answer for 30 seconds, which is too long when a
 * node has moved to another address. The cache time is a setting of the whole application, so a library must not change
 * the setting.
 *
 * <p>DNS ignores case, but the JVM caches each capitalization of a name separately, such as "node" and "Node". This
 * class bypasses the JVM's cache by using a different capitalization every second. A name with few letters has too few
 * capitalizations for this technique, so {@link DirectDns} resolves short names instead.
 */
public final class HostNames {
    /**
     * The number of letters in a host name whose case is varied to bypass the JVM's DNS cache. Six letters give 64
     * capitalizations. Each capitalization is used for one second, so its 30-second cache entry has expired before the
     * capitalization is used again. More letters would only enlarge the cache.
     */
    private static final int VARIED_LETTERS = 6;

    private HostNames() {}

    /** Returns all addresses of a host. This method blocks. */
    public static List<InetAddress> lookUp(String host) throws UnknownHostException {
        if (hasTooFewSpellings(host) && canQueryDirectly()) {
            List<InetAddress> found =
                    new DirectDns(Path.of("/etc/resolv.conf"), Path.of("/etc/hosts"), 53).lookUp(host);
            if (!found.isEmpty()) {
                return found;
            }
        }
        try {
            return List.of(InetAddress.getAllByName(spelling(host, System.nanoTime() / 1_000_000_000L)));
        } catch (UnknownHostException e) {
            // Retry with the original capitalization. Some hosts files are case-sensitive, and so is the interface name
            // in an IPv6 address.
            return List.of(InetAddress.getAllByName(host));
        }
    }

    /**
     * Returns whether a host name has too few letters for this class to bypass the JVM's DNS cache. Returns false for
     * an IP address.
     *
     * <p>A host name needs at least five letters to get past the JVM's DNS cache. The JVM caches an answer for 30
     * seconds, but caches {@code node} and {@code Node} separately, so this class uses a different capitalization every
     * second. A capitalization must not recur while it is still cached, so more than 30 are needed. Five letters allow
     * 32 capitalizations, but four letters allow only 16.
     */
    static boolean hasTooFewSpellings(String host) {
        long letters = host.chars().filter(Character::isLetter).count();
        return letters > 0 && letters < 5 && host.indexOf(':') < 0;
    }

    /**
     * Returns whether this class may query the name servers directly. Returns false if the JVM is configured to use a
     * hosts file instead of DNS. Also returns false if the runtime image lacks the JDK's DNS client.
     */
    private static boolean canQueryDirectly() {
        return System.getProperty("jdk.net.hosts.file") == null
                && ModuleLayer.boot().findModule("jdk.naming.dns").isPresent();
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
