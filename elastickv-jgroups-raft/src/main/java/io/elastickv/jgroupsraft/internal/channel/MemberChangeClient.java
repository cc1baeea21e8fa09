package io.elastickv.jgroupsraft.internal.channel;

import java.util.concurrent.CompletableFuture;
import org.jgroups.protocols.raft.CLIENT;
import org.jgroups.raft.Options;
import org.jgroups.raft.Settable;

/**
 * The CLIENT protocol of jgroups-raft, restricted to member changes. After a read request, the stock protocol also adds
 * the request's bytes as a new member, because a {@code break} is missing. This class refuses reads and writes with an
 * exception, which skips that step.
 */
public final class MemberChangeClient extends CLIENT {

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
