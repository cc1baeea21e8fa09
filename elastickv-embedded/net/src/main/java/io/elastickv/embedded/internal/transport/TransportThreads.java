package io.elastickv.embedded.internal.transport;

import org.jgroups.util.DefaultThreadFactory;

/**
 * Creates the network threads of a node, including the threads of JGroups. Each thread is a daemon thread named
 * {@code elastickv-NODE-net-ROLE-NUMBER}.
 */
public final class TransportThreads extends DefaultThreadFactory {
    private final String prefix;

    public TransportThreads(String nodeName) {
        super("elastickv-" + nodeName + "-net", true, false);
        this.prefix = "elastickv-" + nodeName + "-net-";
    }

    @Override
    protected Thread newThread(Runnable body, String role, String address, String cluster) {
        return thread(role.startsWith(baseName) ? "worker" : role, body);
    }

    Thread thread(String role, Runnable body) {
        String plain = role.replace("jgroups", "")
                .replace("Connection.Receiver", "receive")
                .replace(' ', '-');
        return Thread.ofPlatform()
                .daemon()
                .name(prefix + plain + "-" + counter.incrementAndGet())
                .unstarted(body);
    }

    @Override
    public void renameThread(String base, Thread thread, String address, String cluster) {
        // Keep the name that the thread was created with.
    }
}
