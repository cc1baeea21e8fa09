package io.elastickv.embedded.internal.routing;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.command.field.Blocker;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.routing.leader.WaitTerms;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes forwarded operations.
 *
 * <pre>
 * request    version u8 = 2 | shard i32 | slot u16 (65535: none) | flags u8 | terms (only with FLAG_TERMS)
 *                            | body (an envelope or a query, to the end)
 * terms      wait in milliseconds u16 | ticket i64
 * response   version u8 = 2 | status u8 | term i64 | leader | body (a result; claims after WRONG_SHARD and NOT_HERE;
 *                            a ticket i64 after WAITING; a blocker after CONFLICT)
 * claims     count u8 | each: shard i32 | epoch i64 | term i64 | leader
 *                             | ranges u16 | each: first u16, last u16 | replicas u8 | each: name
 * leader     a name, or 255: none
 * name       length u8 | UTF-8
 * </pre>
 */
public final class RouterProtocol {

    /** Request flag of a query: answer from the local state, however stale. */
    static final int FLAG_LOCAL = 1;
    /** Request flag of a command: relay the command to the leader, which the client cannot reach. */
    static final int FLAG_RELAY = 2;

    /** Asks the leader to release the write to the sender's replica. Needs cluster version 5. */
    static final int FLAG_RELEASE = 8;

    /** Request flag: the request contains {@link WaitTerms}. Requires the third cluster version. */
    private static final int FLAG_TERMS = 4;

    static final byte[] NO_BODY = new byte[0];

    /** Used instead of a slot if the request addresses a shard, whichever slots the shard owns. */
    static final int NO_SLOT = 0xffff;

    private static final byte VERSION = 2;
    private static final int REQUEST_HEADER = 8;
    private static final int MAX_CLAIMS = 200;
    private static final int NO_LEADER = 255;

    /** The outcome of a forwarded operation. */
    public enum Status {
        /** The response contains a result. */
        OK(0),
        /** Not proposed: the node does not lead the shard. */
        NOT_LEADER(1),
        /** Not proposed: the node is overloaded. */
        OVERLOADED(2),
        /** Not proposed: the replica has failed or is closed. */
        FAILED(3),
        /** Proposed, but whether it will be committed is not known. */
        UNKNOWN(4),
        /** The request could not be understood. */
        MALFORMED(5),
        /**
         * The request was not proposed, because the node has no replica of the shard that is ready to serve requests.
         */
        NOT_HERE(6),
        /** Had no effect: the shard does not own the slot. */
        WRONG_SHARD(7),
        /**
         * The request was not proposed and is still waiting in the leader's queue. Sent only if the request contained
         * {@link WaitTerms}.
         */
        WAITING(8),
        /**
         * The command was not proposed, because its transaction must give up in favor of another transaction. Sent only
         * if the request contained {@link WaitTerms}.
         */
        CONFLICT(9);

        private static final Status[] BY_CODE = values();
        private final int code;

        Status(int code) {
            this.code = code;
        }

        static Status ofCode(int code) {
            if (code < 0 || code >= BY_CODE.length) {
                throw new IllegalArgumentException("unknown response status " + code);
            }
            return BY_CODE[code];
        }

        static Status of(ProposalCallback.Refusal reason) {
            return switch (reason) {
                case NOT_LEADER -> NOT_LEADER;
                case OVERLOADED -> OVERLOADED;
                case FAILED -> FAILED;
            };
        }
    }

    /** A decoded request. The body is a copy. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record Request(int shard, int slot, int flags, WaitTerms terms, byte[] body) {}

    /** A decoded response. The body is a copy. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record Response(
            Status status, long term, @Nullable String leader, byte[] body) {}

    /** The owner of some slots, and its leader if known. */
    public record Owner(Claim claim, long term, @Nullable String leader) {}

    private RouterProtocol() {}

    /** Encodes a request that may wait in the leader's queue, under the conditions given in {@code terms}. */
    static byte[] request(int shard, int slot, int flags, WaitTerms terms, byte[] body) {
        return ByteWriter.encode(out -> {
            out.putByte(VERSION).putInt(shard).putShort(slot).putByte(terms.stated() ? flags | FLAG_TERMS : flags);
            if (terms.stated()) {
                out.putShort(terms.waitMillis()).putLong(terms.ticket());
            }
            out.putRaw(body);
        });
    }

    /**
     * Decodes a request.
     *
     * @throws IllegalArgumentException if it is malformed or of an unknown version
     */
    public static Request decodeRequest(ByteBuffer bytes) {
        return ByteReader.decode("forwarded request", bytes, in -> {
            int shard = in.expectVersion(VERSION).getInt();
            int slot = in.getShort();
            if (slot != NO_SLOT && slot >= KeySlot.COUNT) {
                throw new MalformedMessageException("invalid slot " + slot);
            }
            int flags = in.getByte();
            WaitTerms terms = (flags & FLAG_TERMS) == 0
                    ? WaitTerms.UNSTATED
                    : new WaitTerms(Math.min(in.getShort(), WaitTerms.MAX_WAIT_MILLIS), in.getLong(), true);
            return new Request(shard, slot, flags & ~FLAG_TERMS, terms, in.getRest());
        });
    }

    /** Returns the shard of a request without decoding the rest, or -1 if the request is truncated. */
    static int shardOf(ByteBuffer request) {
        return request.remaining() < REQUEST_HEADER ? -1 : request.getInt(request.position() + 1);
    }

    static byte[] response(Status status, long term, @Nullable String leader, byte[] body) {
        byte[] name = nameBytes(leader);
        return ByteWriter.encode(out -> {
            out.putByte(VERSION).putByte(status.code).putLong(term);
            out.putRaw(name).putRaw(body);
        });
    }

    /** Encodes the response for a request that is still waiting. */
    public static byte[] waiting(long ticket) {
        return response(Status.WAITING, 0, null, ByteWriter.encode(out -> out.putLong(ticket)));
    }

    /** Encodes the response for a command whose transaction has to yield. */
    public static byte[] conflict(Blocker blocker) {
        return response(Status.CONFLICT, 0, null, ByteWriter.encode(blocker));
    }

    /** Decodes the body of a {@link Status#WAITING} response. */
    static long decodeTicket(byte[] body) {
        return ByteReader.decode("ticket", body, ByteReader::getLong);
    }

    /** Decodes the body of a {@link Status#CONFLICT} response. */
    static Blocker decodeBlocker(byte[] body) {
        return ByteReader.decode("blocker", body, Blocker::read);
    }

    /** Encodes claims as the body of a response. Claims beyond the limit are omitted. */
    static byte[] claims(List<Owner> all) {
        List<Owner> owners = all.size() <= MAX_CLAIMS ? all : all.subList(0, MAX_CLAIMS);
        return ByteWriter.encode(out -> out.putByte(owners.size()).putEach(owners, owner -> write(owner, out)));
    }

    private static void write(Owner owner, ByteWriter out) {
        Claim claim = owner.claim;
        out.putInt(claim.shard()).putLong(claim.epoch()).putLong(owner.term).putRaw(nameBytes(owner.leader));
        out.putShort(claim.slots().size());
        claim.slots().forEach(range -> out.putShort(range.first()).putShort(range.last()));
        out.putByte(replicas(owner).size()).putEach(replicas(owner), node -> out.putRaw(nameBytes(node)));
    }

    private static List<String> replicas(Owner owner) {
        List<String> replicas = owner.claim.replicas();
        return replicas.size() <= MAX_CLAIMS ? replicas : replicas.subList(0, MAX_CLAIMS);
    }

    /**
     * Decodes claims. An empty body contains no claims.
     *
     * @throws IllegalArgumentException if the claims are malformed
     */
    static List<Owner> decodeClaims(byte[] body) {
        if (body.length == 0) {
            return List.of();
        }
        return ByteReader.decodeNext(
                "claims", ByteBuffer.wrap(body), in -> in.getList(in.getByte(), () -> readOwner(in)));
    }

    private static Owner readOwner(ByteReader in) {
        int shard = in.getInt();
        long epoch = in.getLong();
        long term = in.getLong();
        String leader = name(in);
        List<SlotRange> slots = in.getList(in.getShort(), () -> new SlotRange(in.getShort(), in.getShort()));
        List<String> nodes = new ArrayList<>();
        for (int count = in.getByte(); count > 0; count--) {
            String node = name(in);
            if (node != null) {
                nodes.add(node);
            }
        }
        return new Owner(new Claim(shard, epoch, slots, nodes), term, leader);
    }

    private static byte[] nameBytes(@Nullable String name) {
        byte[] utf8 = name == null ? NO_BODY : name.getBytes(UTF_8);
        if (name == null || utf8.length >= NO_LEADER) {
            return new byte[] {(byte) NO_LEADER}; // The name is only a hint, and valid node names are shorter.
        }
        byte[] bytes = new byte[1 + utf8.length];
        bytes[0] = (byte) utf8.length;
        System.arraycopy(utf8, 0, bytes, 1, utf8.length);
        return bytes;
    }

    private static @Nullable String name(ByteReader in) {
        int length = in.getByte();
        return length == NO_LEADER ? null : new String(in.getRaw(length), UTF_8);
    }

    /**
     * Decodes a response.
     *
     * @throws IllegalArgumentException if it is malformed or of an unknown version
     */
    public static Response decodeResponse(ByteBuffer bytes) {
        return ByteReader.decode("response", bytes, in -> {
            Status status = Status.ofCode(in.expectVersion(VERSION).getByte());
            return new Response(status, in.getLong(), name(in), in.getRest());
        });
    }
}
