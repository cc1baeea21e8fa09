package io.elastickv.jgroupsraft.internal.channel;

import java.util.List;
import org.jgroups.ChannelListener;
import org.jgroups.JChannel;
import org.jgroups.View;
import org.jgroups.fork.ForkProtocolStack;
import org.jgroups.protocols.Encrypt;
import org.jgroups.protocols.FORK;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.stack.Protocol;
import org.jgroups.stack.ProtocolStack;
import org.jspecify.annotations.Nullable;

/**
 * Runs the node's protocols on the application's own JGroups channel, as a fork stack. JGroups' FORK protocol keeps the
 * node's messages apart from the application's messages, so the application's receiver never sees the node's messages.
 * The ID of the fork stack is the cluster name.
 *
 * <p>The application owns the channel. This class connects an unconnected channel, but never disconnects or closes it.
 */
final class ForkStack implements BaseStack {
    private final String clusterName;
    private final JChannel main;
    private @Nullable Attachment attachment;

    private record Attachment(FORK fork, ForkProtocolStack stack, ChannelListener listener) {}

    /**
     * Checks the channel without changing it.
     *
     * @throws IllegalArgumentException if the channel cannot be used
     */
    ForkStack(String clusterName, JChannel channel) {
        this.clusterName = clusterName;
        FORK fork = channel.getProtocolStack().findProtocol(FORK.class);
        // The application's channel may itself be a fork.
        ProtocolStack stackOfFork = fork == null ? null : fork.getProtocolStack();
        this.main = stackOfFork == null ? channel : stackOfFork.getChannel();
        if (main.isClosed()) {
            throw new IllegalArgumentException("The JGroups channel is closed. Pass an open channel.");
        }
        // Reject a connected channel that lacks FORK, the JGroups protocol that separates Elastickv's messages from the
        // application's. Adding FORK now would change only this member, and the members that it is connected to may
        // lack FORK as well. On those members, Elastickv's first message would be delivered to the application's own
        // code.
        if (fork == null && (main.isConnected() || main.isConnecting())) {
            throw new IllegalArgumentException("The JGroups channel is connected, but its stack has no FORK protocol."
                    + " Add <FORK process_state_events=\"false\"/> at the top of the stack on all members, or pass the"
                    + " channel before it is connected.");
        }
        for (Protocol protocol : main.getProtocolStack().getProtocols()) {
            if (XmlStack.isRaftProtocol(protocol.getClass())) {
                throw new IllegalArgumentException("The JGroups channel contains " + protocol.getName() + " of"
                        + " jgroups-raft, but the node supplies its own Raft protocols. Remove ELECTION, RAFT,"
                        + " REDIRECT and CLIENT from the channel.");
            }
        }
        if (fork != null && RAFT.findProtocol(Encrypt.class, fork, false) != null) {
            throw new IllegalArgumentException("The JGroups channel has its encryption protocol above FORK, so the"
                    + " store's messages would not be encrypted. Move FORK to the top of the stack.");
        }
        if (fork != null && RAFT.findProtocol(GMS.class, fork, false) != null) {
            throw new IllegalArgumentException("The JGroups channel has GMS above FORK, so the store would not learn"
                    + " of the channel's members. Move FORK to the top of the stack.");
        }
    }

    @Override
    public JChannel connect(StoreLinks links, List<Protocol> protocols) throws Exception {
        ForkProtocolStack stack = attach(links, protocols);
        if (!main.isConnected()) {
            main.connect(clusterName);
        }
        View view = main.getView();
        if (view != null) {
            links.joinChannel(view.getMembers());
        }
        return new ChannelOfFork(stack, links);
    }

    private ForkProtocolStack attach(StoreLinks links, List<Protocol> protocols) throws Exception {
        // JGroups' ForkChannel uses the same lock when it adds FORK.
        synchronized (main) {
            FORK fork = main.getProtocolStack().findProtocol(FORK.class);
            if (fork == null) {
                // Leave the format of the application's state transfer as it is.
                fork = new FORK().processStateEvents(false);
                main.getProtocolStack().addProtocol(fork);
            }
            // ProtocolStack.insertProtocol does not tell a protocol about its stack.
            fork.setProtocolStack(main.getProtocolStack());
            if (fork.get(clusterName) != null) {
                throw new IllegalStateException("The JGroups channel already has a fork stack named \"" + clusterName
                        + "\". Close the node that uses it, or choose another name with JGroupsRaft.clusterName(...).");
            }
            ForkProtocolStack stack = (ForkProtocolStack) fork.createForkStack(clusterName, protocols, true);
            ChannelListener listener = new ChannelListener() {
                @Override
                public void channelDisconnected(JChannel channel) {
                    links.channelViewChanged(List.of(), false);
                }
            };
            attachment = new Attachment(fork, stack, listener);
            links.setAddress(main.getAddress());
            stack.startStack();
            links.open();
            main.addChannelListener(listener);
            return stack;
        }
    }

    @Override
    public List<String> problems() {
        return main.isConnected() ? List.of() : List.of("the application's JGroups channel is not connected");
    }

    @Override
    public void close() {
        Attachment attached = attachment;
        if (attached != null) {
            main.removeChannelListener(attached.listener);
            try {
                attached.stack.stopStack(clusterName);
                // Destroy each protocol directly. Calling destroy() on the stack would do nothing if the application
                // still has a ForkChannel that uses the stack.
                attached.stack.getProtocols().forEach(Protocol::destroy);
            } finally {
                attached.fork.remove(clusterName);
            }
        }
    }

    /** Presents the fork stack to the management tools, which expect a channel. */
    private static final class ChannelOfFork extends JChannel {
        ChannelOfFork(ProtocolStack stack, StoreLinks links) {
            super(false);
            prot_stack = stack;
            local_addr = links.raftAddress();
        }
    }
}
