package io.elastickv.embedded;

import io.elastickv.embedded.internal.transport.PeerAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Lists of addresses as configuration has them: often all in one text, with spaces, and a comma at the end. */
final class AddressList {

    private static final Pattern SEPARATORS = Pattern.compile("[,;\\s]+");

    private AddressList() {}

    /**
     * Reads {@code host:port} any number of times.
     *
     * @throws IllegalArgumentException naming {@code field} and what is wrong with it; also if there are texts and none
     *     of them names anything, as when a variable of the environment is not set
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
                    + ": there is no address in it; expected host:port, with commas between them");
        }
        return List.copyOf(parsed);
    }

    private static PeerAddress parse(String field, Collection<String> texts, String address) {
        try {
            return PeerAddress.parse(address);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(field + " = " + texts + ": " + e.getMessage(), e);
        }
    }

    /** {@code address} as {@code list} writes it, if it is there. */
    static PeerAddress asWritten(List<PeerAddress> list, PeerAddress address) {
        if (list.contains(address)) {
            return address;
        }
        return list.stream().filter(address::isSameAs).findFirst().orElse(address);
    }

    /** Refuses a list with two addresses for one node: the others would be waited for in vain. */
    static void checkDistinct(String field, List<PeerAddress> list) {
        Map<PeerAddress, PeerAddress> seen = new HashMap<>();
        for (PeerAddress address : list) {
            PeerAddress earlier = seen.put(address.canonical(), address);
            if (earlier != null) {
                throw new IllegalArgumentException(field + " = " + list + ": an address is there twice"
                        + (earlier.equals(address) ? "" : ", as " + earlier + " and as " + address)
                        + "; name each member once");
            }
        }
    }
}
