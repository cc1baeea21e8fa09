package io.elastickv.cli.internal;

import io.elastickv.api.LockHolder;
import io.elastickv.api.LockInfo;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that list locks and force a lock open. */
final class LockCommands {

    private LockCommands() {}

    @Command(
            name = "locks",
            description = "Lists the locks, semaphores and elections that are in use, with one row for each holder. "
                    + "HOLDER is the name of the holder's node, and TOKEN is its fencing token.")
    static final class Locks extends Subcommand {

        @Option(names = "--prefix", paramLabel = "TEXT", description = "Lists only names that start with TEXT.")
        private String prefix = "";

        @Override
        public Integer call() {
            List<LockInfo> locks = session().admin().locks(session().timeout()).stream()
                    .filter(lock -> lock.name().startsWith(prefix))
                    .toList();
            TextTable table = new TextTable("LOCK", "HOLDER", "PERMITS", "TOKEN", "WAITERS");
            for (LockInfo lock : locks) {
                String waiters = Integer.toString(lock.waiters());
                if (lock.holders().isEmpty()) {
                    table.row(lock.name(), "-", "-", "-", waiters);
                }
                for (LockHolder holder : lock.holders()) {
                    String permits = holder.permits() == Integer.MAX_VALUE ? "all" : Integer.toString(holder.permits());
                    table.row(
                            lock.name(), holder.node(), permits, holder.fence().token(), waiters);
                }
            }
            String none = prefix.isEmpty() ? "no lock is in use" : "no lock in use matches --prefix " + prefix;
            return succeed(Json.of("locks", locks), locks.isEmpty() ? none : table);
        }
    }

    @Command(
            name = "force-unlock",
            description = "Takes a lock, semaphore or leadership away from all its holders, and grants it to the next "
                    + "waiters. A former holder may still be working when the next holder starts.")
    static final class ForceUnlock extends Subcommand {

        @Parameters(index = "0", paramLabel = "NAME")
        private String name = "";

        @Override
        public Integer call() {
            int ended = session().admin().forceRelease(name, session().timeout());
            if (ended == 0) {
                return output().error(
                                ExitCode.NOT_FOUND,
                                "lock " + name + " has no holder; run 'locks' to list the locks in use");
            }
            return succeed(
                    Json.of("lock", name).and("endedGrants", ended),
                    "took lock " + name + " away from " + ended + (ended == 1 ? " holder" : " holders"));
        }
    }
}
