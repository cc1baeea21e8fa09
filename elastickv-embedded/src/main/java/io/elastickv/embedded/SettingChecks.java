package io.elastickv.embedded;

import io.elastickv.embedded.internal.transport.PeerAddress;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Refuses what settings of a node cannot be, with an {@link IllegalArgumentException} that names the setting, its
 * value, and what to do.
 */
final class SettingChecks {

    private static final List<String> ANY_ADDRESS = List.of("0.0.0.0", "::", "*");
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");

    private SettingChecks() {}

    /** The name of a node, which must have one. */
    static String name(@Nullable String name) {
        if (name == null || !NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("name = " + name
                    + ": must be 1 to 64 letters, digits, '.', '_' or '-', not starting with a sign"
                    + (name != null && !name.equals(name.strip()) ? "; there is white space around it" : ""));
        }
        return name;
    }

    /** The name of a zone; none if it is empty. */
    static void zone(String zone) {
        if (!zone.isEmpty() && !NAME.matcher(zone).matches()) {
            throw new IllegalArgumentException(
                    "zone = " + zone + ": must be up to 64 letters, digits, '.', '_' or '-', not starting with a sign");
        }
    }

    /**
     * The node's own address, at which others reach it.
     *
     * @param port -1 if none was given
     */
    static void address(String host, int port) {
        if (host.isBlank()) {
            throw new IllegalArgumentException("address: the host must not be empty");
        }
        if (host.indexOf(':') >= 0 && !PeerAddress.isIpv6(host)) {
            throw new IllegalArgumentException(
                    "address: host = " + host + " is no host; give the port as the second argument");
        }
        if (isAnyAddress(host)) {
            throw new IllegalArgumentException("address: host = " + host
                    + " is every address of this machine; name the one at which other nodes reach it"
                    + ", and give this one to bindAddress");
        }
        if (port < -1 || port > 65_535) {
            throw new IllegalArgumentException("port = " + port + ": must be within 0-65535");
        }
    }

    /** The other members that a node at {@code address} forms a cluster with, or joins; null for any address. */
    static void members(@Nullable PeerAddress address, List<PeerAddress> seeds, List<PeerAddress> join) {
        AddressList.checkDistinct("seeds", seeds);
        if (!join.isEmpty() && !seeds.isEmpty()) {
            throw new IllegalArgumentException("join = " + join + " and seeds = " + seeds
                    + ": a node joins a cluster that is there, or forms one with its seeds; leave one of the two out");
        }
        if (address != null && !seeds.isEmpty() && !seeds.contains(address)) {
            throw new IllegalArgumentException("seeds = " + seeds + ": lacks the node's own address " + address
                    + ", as other members name it; seeds are the addresses of all initial members, and address() says"
                    + " which of them this node is");
        }
        if (address != null && join.stream().anyMatch(address::isSameAs)) {
            throw new IllegalArgumentException(
                    "join = " + join + ": names the node's own address; name members of the cluster that it joins");
        }
    }

    static boolean isAnyAddress(String host) {
        return ANY_ADDRESS.contains(host);
    }

    static void range(String field, int value, int least, int most) {
        if (value < least || value > most) {
            throw new IllegalArgumentException(field + " = " + value + ": must be within " + least + "-" + most);
        }
    }

    static void between(String field, Duration value, Duration least, Duration most) {
        if (value.compareTo(least) < 0 || value.compareTo(most) > 0) {
            throw new IllegalArgumentException(field + " = " + value + ": must be between " + least + " and " + most);
        }
    }
}
