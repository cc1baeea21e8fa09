package io.elastickv.embedded.internal.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.raft.contract.ReadCallback;
import java.util.ArrayList;
import java.util.List;

/** Creates callbacks that record every outcome as text, so a duplicate outcome is visible too. */
final class Outcomes {

    private final List<String> recorded = new ArrayList<>();

    List<String> recorded() {
        return recorded;
    }

    ProposalCallback proposal(String name) {
        return new ProposalCallback() {
            @Override
            public void applied(Object result) {
                recorded.add(name + " applied " + result);
            }

            @Override
            public void notProposed(Refusal reason, String leaderHint) {
                recorded.add(name + " not proposed " + reason + " " + leaderHint);
            }

            @Override
            public void unknown() {
                recorded.add(name + " unknown");
            }
        };
    }

    ReadCallback read(String name) {
        return new ReadCallback() {
            @Override
            public void ready(long leaderWallMillis) {
                recorded.add(name + " ready");
            }

            @Override
            public void failed(ProposalCallback.Refusal reason, String leaderHint) {
                recorded.add(name + " failed " + reason + " " + leaderHint);
            }
        };
    }

    static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}
