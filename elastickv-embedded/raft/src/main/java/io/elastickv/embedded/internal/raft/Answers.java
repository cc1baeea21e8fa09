package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.common.GroupName;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Invokes callbacks and logs any exception that they throw, so that a failing callback affects neither the replica nor
 * the other callbacks.
 */
public final class Answers {

    private static final Logger LOG = LoggerFactory.getLogger(Answers.class);

    private final int groupId;

    public Answers(int groupId) {
        this.groupId = groupId;
    }

    public void deliver(Runnable answer) {
        try {
            answer.run();
        } catch (RuntimeException | Error e) {
            callbackFailed(e);
        }
    }

    public void callbackFailed(Throwable e) {
        LOG.error("{}: a callback threw an exception", GroupName.of(groupId), e);
    }
}
