package io.elastickv.embedded;

import io.elastickv.embedded.internal.transport.PeerAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Parses and checks lists of addresses from configuration. Such a list is often a single string, and may contain spaces
 * and a trailing comma.
 */
final class AddressList {

    private static final Pattern SEPARATORS = Pattern.compile("[,;\\s]+");

    private AddressList() {}

    /**
     * Parses strings that each contain any number of {@code host:port} addresses.
     *
     * @throws IllegalArgumentException if an address is malformed. Also thrown if strings are given but all are without
     *     an address, as happens with an unset environment variable. The message names {@code field}.
     */
    static List<PeerAddress> parse(String field, Collection<String> texts) {
        List<PeerAddress> parsed = new ArrayList<>();
        for (String text : texts) {
            for (String address : SEPARATORS.split(text)) {
                if (!address.isEmpty()) {
                    parsed.add(parse(field, texts, address));
                }
            }
        }
        if (parsed.isEmpty() && !texts.isEmpty()) {
            throw new IllegalArgumentException(field + " = " + texts
                    + ": the list contains no address; expected host:port entries separated by commas");
        }
        return List.copyOf(parsed);
    }

    private static PeerAddress parse(String field, Collection<String> texts, String address) {
        try {
            return PeerAddress.parse(address);
        } catch (IllegalArgumentException e) {
            texts.forEach(text -> SettingChecks.resolved(field, text));
            throw new IllegalArgumentException(field + " = " + texts + ": " + e.getMessage(), e);
        }
    }

    /**
     * Returns {@code address} in the spelling that {@code list} uses for the same address. If the list has no
     * equivalent address, returns {@code address} unchanged.
     */
    static PeerAddress asWritten(List<PeerAddress> list, PeerAddress address) {
        if (list.contains(address)) {
            return address;
        }
        return list.stream().filter(address::isSameAs).findFirst().orElse(address);
    }

    /**
     * Rejects a list that contains two addresses of the same node. The cluster would otherwise wait for a member that
     * does not exist.
     */
    static void checkDistinct(String field, List<PeerAddress> list) {
        Map<PeerAddress, PeerAddress> seen = new HashMap<>();
        for (PeerAddress address : list) {
            PeerAddress earlier = seen.put(address.canonical(), address);
            if (earlier != null) {
                throw new IllegalArgumentException(field + " = " + list + ": an address is listed twice"
                        + (earlier.equals(address) ? "" : ", as " + earlier + " and as " + address)
                        + "; list each member only once");
            }
        }
    }
}
