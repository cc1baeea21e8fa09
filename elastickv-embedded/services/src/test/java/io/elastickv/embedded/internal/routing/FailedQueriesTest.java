package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

final class FailedQueriesTest {

    @Test
    void theQueriesOfAFailedStoreLogOneWarning(@TempDir Path directory) {
        Logger logger = (Logger) LoggerFactory.getLogger(ShardEndpoint.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try (StoreFixture node = new StoreFixture(directory).open()) {
            List<ProposalCallback.Refusal> refusals = new ArrayList<>();
            ShardEndpoint.QueryReply reply = new ShardEndpoint.QueryReply() {
                @Override
                public void answered(QueryResult result) {}

                @Override
                public void refused(ProposalCallback.Refusal reason, String leaderHint) {
                    refusals.add(reason);
                }
            };
            node.store.blocking().put(Bytes.utf8("b"), Bytes.utf8("value"));
            node.store.shards().localReplica(0).store().fail(new IllegalStateException("a block is corrupt"));
            for (int i = 0; i < 10; i++) {
                node.router.endpoint(0).queryLocally(new Query.Get(new byte[] {'b'}), reply);
            }
            assertThat(refusals).hasSize(10);
            assertThat(log.list).hasSize(1);
        } finally {
            logger.detachAppender(log);
        }
    }
}
