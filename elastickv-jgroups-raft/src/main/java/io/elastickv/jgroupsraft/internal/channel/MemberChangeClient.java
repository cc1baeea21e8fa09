package io.elastickv.jgroupsraft.internal.channel;

import java.util.concurrent.CompletableFuture;
import org.jgroups.protocols.raft.CLIENT;
import org.jgroups.raft.Options;
import org.jgroups.raft.Settable;

/**
 * The CLIENT protocol of jgroups-raft, restricted to adding and removing members. The original protocol has a bug: a
 * missing {@code break} makes a read request also add a new member, named after the request's bytes. This class throws
 * an exception for read and write requests, so the faulty code is never reached.
 */
final class MemberChangeClient extends CLIENT {

    MemberChangeClient() {
        id = CLIENT_ID;
    }

    @Override
    public String getName() {
        return "CLIENT";
    }

    @Override
    public void init() throws Exception {
        super.init();
        settable = new Settable() {
            @Override
            public CompletableFuture<byte[]> setAsync(byte[] command, int offset, int length, Options options) {
                throw refusal();
            }

            @Override
            public CompletableFuture<byte[]> getAsync(byte[] query, int offset, int length, Options options) {
                throw refusal();
            }
        };
    }

    private static UnsupportedOperationException refusal() {
        return new UnsupportedOperationException(
                "CLIENT can only add and remove members. Read and write through the API of Elastickv.");
    }
}
