package io.elastickv.embedded.internal.transport;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * The address at which other nodes reach a node. {@link #equals} compares the exact spelling; see {@link #isSameAs} for
 * a more tolerant comparison.
 *
 * @param host a host name or an IP address, without brackets
 * @param port a port from 1 to 65535. A member that stores no data may use 0 in its own address, which stands for any
 *     free port.
 */
public record PeerAddress(String host, int port) {

    private static final Pattern IPV6 = Pattern.compile("[0-9A-Fa-f]*:[0-9A-Fa-f:.]*:[0-9A-Fa-f:.]*(%.+)?");

    /** Validates the host and the port. */
    public PeerAddress {
        Objects.requireNonNull(host, "host");
        if (host.isBlank()) {
            throw new IllegalArgumentException("the host of an address must not be empty");
        }
        if (port < 0 || port > 65535) {
            throw new IllegalArgumentException("port " + port + " of host " + host + " is not between 0 and 65535");
        }
    }

    /**
     * Parses {@code host:port} or {@code [ipv6]:port}.
     *
     * @throws IllegalArgumentException if the text is malformed; the message quotes the text and describes the problem
     */
    public static PeerAddress parse(String text) {
        Objects.requireNonNull(text, "text");
        String trimmed = text.trim();
        int colon = trimmed.lastIndexOf(':');
        if (colon < 0) {
            throw new IllegalArgumentException("address '" + text + "' has no port: expected host:port");
        }
        String written = trimmed.substring(0, colon);
        String host = hostOf(written);
        if (host.isEmpty()) {
            throw new IllegalArgumentException("address '" + text + "' has no host: expected host:port");
        }
        if (isIpv6(trimmed) && host.equals(written)) {
            throw new IllegalArgumentException(
                    "address '" + text + "' has more than one colon: write an IPv6 address as [address]:port");
        }
        if (host.indexOf(':') >= 0 && !isIpv6(host)) {
            throw new IllegalArgumentException("address '" + text + "' is not of the form host:port");
        }
        String digits = trimmed.substring(colon + 1);
        int port;
        try {
            port = Integer.parseInt(digits);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(
                    "address '" + text + "' has the port '" + digits + "', which is not a number", e);
        }
        if (port < 1 || port > 65535) {
            throw new IllegalArgumentException(
                    "address '" + text + "' has the port " + port + ", which is not between 1 and 65535");
        }
        return new PeerAddress(host, port);
    }

    /** Returns the host without surrounding white space and without the brackets of an IPv6 address. */
    public static String hostOf(String written) {
        String host = written.trim();
        return host.startsWith("[") && host.endsWith("]") ? host.substring(1, host.length() - 1) : host;
    }

    /** Returns whether {@code host} is an IPv6 address without brackets. */
    public static boolean isIpv6(String host) {
        return IPV6.matcher(host).matches();
    }

    /**
     * Returns whether both addresses are the same, as far as that can be determined without a name lookup. Host names
     * are compared without regard to case. An abbreviated IPv6 address equals its full form, and {@code localhost}
     * equals 127.0.0.1.
     */
    public boolean isSameAs(PeerAddress other) {
        return canonical().equals(other.canonical());
    }

    /** Returns whether this is a loopback address, as far as that can be determined without a name lookup. */
    public boolean isLoopback() {
        String plain = canonical().host;
        return plain.startsWith("127.") || plain.equals("0:0:0:0:0:0:0:1");
    }

    /** Returns this address in the canonical spelling that {@link #isSameAs} compares. */
    public PeerAddress canonical() {
        String lower = host.toLowerCase(Locale.ROOT);
        return new PeerAddress(lower.equals("localhost") ? "127.0.0.1" : isIpv6(lower) ? shortest(lower) : lower, port);
    }

    private static String shortest(String ipv6) {
        try {
            return InetAddress.getByName(ipv6).getHostAddress(); // An address literal causes no name lookup.
        } catch (UnknownHostException e) {
            return ipv6;
        }
    }

    @Override
    public String toString() {
        return host.indexOf(':') >= 0 ? "[" + host + "]:" + port : host + ":" + port;
    }
}
