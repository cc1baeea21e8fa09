package io.elastickv.embedded.internal.transport;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Cuts nodes of a test cluster off from the other nodes. Their messages are dropped without an error, as on a network
 * that loses packets. This class is thread-safe.
 */
public class SimulatedNetwork implements LinkFilter {

    private final Map<PeerAddress, String> names = new ConcurrentHashMap<>();
    private final Set<String> dead = ConcurrentHashMap.newKeySet();

    @Override
    public void nodeStarted(String nodeName, PeerAddress address) {
        names.put(address, nodeName);
    }

    @Override
    public boolean allows(PeerAddress from, PeerAddress to) {
        if (dead.isEmpty()) {
            return true;
        }
        String source = nameAt(from);
        String target = nameAt(to);
        return source.equals(target) || (!dead.contains(source) && !dead.contains(target));
    }

    /**
     * Returns the name of the node at an address. A node that has not called {@link #nodeStarted} gets the empty name,
     * so its messages to and from killed nodes are still dropped.
     */
    protected final String nameAt(PeerAddress address) {
        return names.getOrDefault(address, "");
    }

    /** Simulates the end of a node's process by dropping all of the node's messages. */
    public void kill(String node) {
        dead.add(node);
    }

    /** Simulates the restart of a killed node's process. */
    public void revive(String node) {
        dead.remove(node);
    }
}
