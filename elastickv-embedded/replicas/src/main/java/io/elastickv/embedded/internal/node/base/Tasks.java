package io.elastickv.embedded.internal.node.base;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Submits tasks to executors that reject them once the node is closing. */
public final class Tasks {
    private static final Logger LOG = LoggerFactory.getLogger(Tasks.class);

    private Tasks() {}

    /** Returns whether the executor has accepted the task. Logs {@code ifRejected} at debug level if it has not. */
    public static boolean tryExecute(Executor executor, Runnable task, String ifRejected) {
        try {
            executor.execute(task);
            return true;
        } catch (RejectedExecutionException e) {
            LOG.debug(ifRejected, e);
            return false;
        }
    }
}
