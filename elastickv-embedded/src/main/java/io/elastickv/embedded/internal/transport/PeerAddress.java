package io.elastickv.embedded.internal.transport;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * Where a node listens, as other nodes reach it. Equal if written in the same way, see {@link #isSameAs}.
 *
 * @param host a host name or an IP address, without brackets
 * @param port 1 to 65535, or 0 for "any free port" (allowed only for the own address of a storage-less member)
 */
public record PeerAddress(String host, int port) {

    private static final Pattern IPV6 = Pattern.compile("[0-9A-Fa-f]*:[0-9A-Fa-f:.]*:[0-9A-Fa-f:.]*(%.+)?");

    /** Checks both parts. */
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
     * Reads {@code host:port} or {@code [ipv6]:port}.
     *
     * @throws IllegalArgumentException naming the text and what is wrong with it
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

    /** A host as somebody writes it, without white space around it and without the brackets of an IPv6 address. */
    public static String hostOf(String written) {
        String host = written.trim();
        return host.startsWith("[") && host.endsWith("]") ? host.substring(1, host.length() - 1) : host;
    }

    /** Whether {@code host} is an IPv6 address, without brackets. */
    public static boolean isIpv6(String host) {
        return IPV6.matcher(host).matches();
    }

    /**
     * Whether both mean one place, as far as that can be said without a name service: the case of host names does not
     * count, nor how an IPv6 address is shortened, and {@code localhost} is 127.0.0.1.
     */
    public boolean isSameAs(PeerAddress other) {
        return canonical().equals(other.canonical());
    }

    /** Whether only this machine reaches it, as far as that can be said without a name service. */
    public boolean isLoopback() {
        String plain = canonical().host;
        return plain.startsWith("127.") || plain.equals("0:0:0:0:0:0:0:1");
    }

    /** This place in the one way of writing that {@link #isSameAs} compares. */
    public PeerAddress canonical() {
        String lower = host.toLowerCase(Locale.ROOT);
        return new PeerAddress(lower.equals("localhost") ? "127.0.0.1" : isIpv6(lower) ? shortest(lower) : lower, port);
    }

    private static String shortest(String ipv6) {
        try {
            return InetAddress.getByName(ipv6).getHostAddress(); // asks nobody, as it is an address
        } catch (UnknownHostException e) {
            return ipv6;
        }
    }

    @Override
    public String toString() {
        return host.indexOf(':') >= 0 ? "[" + host + "]:" + port : host + ":" + port;
    }
}
