package io.elastickv.embedded.internal.replicas.replica;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.contract.GroupTransport;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage;
import io.elastickv.embedded.internal.raft.core.model.RaftMessageCodec;
import io.elastickv.embedded.internal.transport.EncodedMessage;
import io.elastickv.embedded.internal.transport.NodeChannel;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Adds the IDs of the sending and the receiving replica to each outgoing Raft message, and checks both IDs in each
 * incoming message. The IDs, called replica keys, are needed because the transport identifies only nodes, not replicas.
 * Each replica has its own instance of this class.
 *
 * <p>A message is dropped if it reaches the right node but is addressed to a different replica. For example, a node
 * that has lost its data directory gets a new replica of the group. The new replica must not count replies that were
 * meant for the lost replica.
 *
 * <pre>
 * length of the sender's key u8 | key | length of the receiver's key u8 | key | message      (keys: UTF-8)
 * </pre>
 *
 * <p>{@link #frame} and {@link #nodeOf} must be called on the group's event loop. {@link #sender} is thread-safe. No
 * strings are allocated per message.
 */
public final class GroupFrames {

    /**
     * The maximum number of entries in each address cache. The number is larger than the number of members of any
     * group. When a cache is full, the cache is cleared, which removes the addresses of former members.
     */
    private static final int MOST_KNOWN = 64;

    private record Address(String node, byte[] key) {}

    private record Sender(String node, byte[] key, String member) {}

    private final byte[] self;
    private final Map<String, Address> addresses = new HashMap<>();
    private volatile Sender[] senders = {};

    /** Creates the framing for the replica whose member id is {@code self}. */
    public GroupFrames(String self) {
        this.self = key(self);
    }

    private static byte[] key(String member) {
        byte[] key = MemberId.key(member).getBytes(UTF_8);
        if (key.length > 255) {
            throw new IllegalArgumentException("member " + member + ": the replica key is longer than 255 bytes");
        }
        return key;
    }

    /** Returns a transport that sends this replica's messages over {@code channel}. */
    GroupTransport over(NodeChannel channel) {
        return new GroupTransport() {
            @Override
            public void send(String peer, int groupId, RaftMessage message) {
                channel.sendGroup(nodeOf(peer), groupId, frame(peer, message));
            }

            @Override
            public boolean sendBulk(String peer, int groupId, RaftMessage message) {
                return channel.sendGroupBulk(nodeOf(peer), groupId, frame(peer, message));
            }
        };
    }

    /** Returns the node that hosts {@code member}. */
    String nodeOf(String member) {
        return address(member).node;
    }

    /**
     * Returns {@code message} addressed to {@code member}. The result is encoded directly into the transport's frame.
     */
    EncodedMessage frame(String member, RaftMessage message) {
        return new Frame(self, address(member).key, message);
    }

    private Address address(String member) {
        Address address = addresses.get(member);
        if (address == null) {
            if (addresses.size() >= MOST_KNOWN) {
                addresses.clear();
            }
            address = new Address(MemberId.node(member), key(member));
            addresses.put(member, address);
        }
        return address;
    }

    /**
     * Reads the ids of the sending and the receiving replica (their replica keys) at the start of a message from the
     * node {@code from}.
     *
     * @param payload the received bytes; on return, the buffer is positioned at the Raft message
     * @return the member that sent the message, or null if the message is for another replica
     * @throws MalformedMessageException if the addresses cannot be read
     */
    @Nullable
    String sender(String from, ByteBuffer payload) {
        int senderAt = payload.position() + 1;
        int senderLength = skip(payload);
        int receiverAt = payload.position() + 1;
        int receiverLength = skip(payload);
        if (!matches(payload, receiverAt, receiverLength, self)) {
            return null;
        }
        for (Sender sender : senders) {
            if (matches(payload, senderAt, senderLength, sender.key) && sender.node.equals(from)) {
                return sender.member;
            }
        }
        byte[] key = new byte[senderLength];
        payload.get(senderAt, key);
        return remember(from, key);
    }

    private static int skip(ByteBuffer payload) {
        int length = payload.hasRemaining() ? payload.get() & 0xff : -1;
        if (length < 0 || length > payload.remaining()) {
            throw new MalformedMessageException("a group message ends within its addresses");
        }
        payload.position(payload.position() + length);
        return length;
    }

    private static boolean matches(ByteBuffer payload, int at, int length, byte[] key) {
        if (length != key.length) {
            return false;
        }
        for (int i = 0; i < length; i++) {
            if (payload.get(at + i) != key[i]) {
                return false;
            }
        }
        return true;
    }

    private synchronized String remember(String from, byte[] key) {
        String member = MemberId.of(from, new String(key, UTF_8));
        Sender[] known = senders.length >= MOST_KNOWN ? new Sender[0] : senders;
        Sender[] more = Arrays.copyOf(known, known.length + 1);
        more[known.length] = new Sender(from, key, member);
        senders = more;
        return member;
    }

    private static final class Frame implements EncodedMessage {

        private final byte[] sender;
        private final byte[] receiver;
        private final RaftMessage message;
        private final int size;

        private Frame(byte[] sender, byte[] receiver, RaftMessage message) {
            this.sender = sender;
            this.receiver = receiver;
            this.message = message;
            this.size = 2 + sender.length + receiver.length + RaftMessageCodec.encodedSize(message);
        }

        @Override
        public int size() {
            return size;
        }

        @Override
        public void writeTo(ByteBuffer target) {
            target.put((byte) sender.length)
                    .put(sender)
                    .put((byte) receiver.length)
                    .put(receiver);
            RaftMessageCodec.encode(message, target);
        }
    }
}
