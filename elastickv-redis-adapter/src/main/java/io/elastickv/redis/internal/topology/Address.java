package io.elastickv.redis.internal.topology;

import org.jspecify.annotations.Nullable;

/**
 * A network address in Redis's notation, which writes IPv6 addresses without brackets.
 *
 * @param host a host name or an IP address
 * @param port the port, from 1 to 65535
 */
public record Address(String host, int port) {

    /**
     * Parses {@code host:port}, where an IPv6 address may have brackets. Returns null if {@code text} is null or
     * malformed.
     */
    public static @Nullable Address parse(@Nullable String text) {
        int colon = text == null ? -1 : text.lastIndexOf(':');
        if (text == null || colon < 1) {
            return null;
        }
        try {
            int port = Integer.parseInt(text.substring(colon + 1));
            return port > 0 && port <= 65535 ? new Address(withoutBrackets(text.substring(0, colon)), port) : null;
        } catch (NumberFormatException e) {
            return null;
        }
    }

    /** Removes the brackets from an IPv6 address, and returns other hosts unchanged. */
    public static String withoutBrackets(String host) {
        return host.startsWith("[") && host.endsWith("]") ? host.substring(1, host.length() - 1) : host;
    }
}
