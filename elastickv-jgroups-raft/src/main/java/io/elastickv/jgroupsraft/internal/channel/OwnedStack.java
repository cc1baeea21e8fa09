package io.elastickv.jgroupsraft.internal.channel;

import java.util.List;
import org.jgroups.JChannel;
import org.jgroups.stack.Protocol;
import org.jgroups.stack.ProtocolStack;
import org.jspecify.annotations.Nullable;

/** A stack in a channel that the node creates, connects and closes. */
abstract class OwnedStack implements BaseStack {
    final String node;
    private final String clusterName;
    private @Nullable JChannel channel;

    OwnedStack(String node, String clusterName) {
        this.node = node;
        this.clusterName = clusterName;
    }

    /** Creates an unconnected channel without the Raft protocols. */
    abstract JChannel createChannel() throws Exception;

    @Override
    public JChannel connect(StoreLinks links, List<Protocol> protocols) throws Exception {
        JChannel created = createChannel();
        channel = created;
        created.setName(node);
        // JGroups takes the channel's address from the first address generator. Register this generator first, so that
        // the channel has the same address as the Raft protocols.
        created.addAddressGenerator(links::raftAddress);
        ProtocolStack stack = created.getProtocolStack().addProtocols(protocols);
        stack.setDownProtocol(stack.getTopProtocol());
        for (Protocol protocol : protocols) {
            protocol.init();
        }
        links.open();
        return created.connect(clusterName);
    }

    @Override
    public void close() {
        if (channel != null) {
            channel.close();
        }
    }
}
