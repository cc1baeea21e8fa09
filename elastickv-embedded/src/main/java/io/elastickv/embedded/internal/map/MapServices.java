package io.elastickv.embedded.internal.map;

import io.elastickv.api.Backups;
import io.elastickv.embedded.internal.function.KeyQueues;
import io.elastickv.embedded.internal.watch.ChangePolls;
import java.util.concurrent.Executor;

/**
 * What all maps of a node share.
 *
 * @param computations where those wait that have met another write
 * @param threads the node's own, which the application cannot block
 * @param functions runs those of asynchronous computations that have waited
 */
public record MapServices(
        ChangePolls polls,
        Backups backups,
        KeyQueues computations,
        SizeBounds bounds,
        Executor threads,
        Executor functions) {}
