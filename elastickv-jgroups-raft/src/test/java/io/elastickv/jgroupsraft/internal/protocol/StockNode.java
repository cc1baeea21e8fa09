package io.elastickv.jgroupsraft.internal.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jgroups.Address;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.protocols.raft.ELECTION;
import org.jgroups.protocols.raft.Log;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.election.BaseElection;
import org.jgroups.raft.Options;
import org.jgroups.raft.StateMachine;

/** Runs the unmodified ELECTION and RAFT protocols in the synchronous mode that jgroups-raft has for its own tests. */
final class StockNode extends SteppedNode {
    private static final String READ = "get";

    static {
        // Disable Java assertions in jgroups-raft's CommitTable, as they are in production. Otherwise, one of these
        // assertions would end a scenario early.
        RAFT.class.getClassLoader().setClassAssertionStatus("org.jgroups.raft.util.CommitTable", false);
    }

    /** Exposes the methods that RAFT's own thread normally calls. */
    private static final class Raft extends RAFT {
        Raft() {
            id = RAFT_ID; // JGroups assigns protocol IDs by class name, so a subclass has none.
        }

        /**
         * Handles a request with the code that RAFT's own thread runs in production. Without this override,
         * jgroups-raft's synchronous test mode would use separate code for requests.
         */
        @Override
        protected void handleDownRequest(
                CompletableFuture<byte[]> result,
                byte[] bytes,
                int offset,
                int length,
                boolean internal,
                Options options,
                boolean readOnly) {
            process(List.of(new DownRequest(result, bytes, offset, length, internal, options, readOnly)));
        }

        CompletableFuture<byte[]> readAlongWithWrite(byte[] query, byte[] command) {
            CompletableFuture<byte[]> answer = new CompletableFuture<>();
            process(List.of(
                    new DownRequest(answer, query, 0, query.length, false, null, true),
                    new DownRequest(new CompletableFuture<>(), command, 0, command.length, false, null, false)));
            return answer;
        }

        void snapshotNow() throws Exception {
            takeSnapshot();
        }
    }

    /** An ELECTION whose voting rounds run on the test's thread. */
    private static final class Election extends ELECTION {
        private Runnable afterRequest = () -> {};

        Election() {
            id = ELECTION_ID;
            voteTimeout(1);
        }

        void see(View seen) {
            view = seen;
        }

        void round(Runnable whileWaiting) {
            afterRequest = whileWaiting;
            runVotingProcess();
        }

        @Override
        protected void sendVoteRequest(long term) {
            super.sendVoteRequest(term);
            afterRequest.run();
        }

        @Override
        public synchronized BaseElection startVotingThread() {
            return this;
        }
    }

    private final class Commands implements StateMachine {
        @Override
        public byte[] apply(byte[] data, int offset, int length, boolean serialize) throws IOException {
            String command = new String(data, offset, length, UTF_8);
            if (command.equals(failingCommand)) {
                throw new IOException("The state machine failed.");
            }
            if (!command.equals(READ)) {
                applied.add(command);
            }
            return String.join(",", applied).getBytes(UTF_8);
        }

        @Override
        public void readContentFrom(DataInput in) throws IOException {
            applied.clear();
            if (failsToInstall) {
                throw new IOException("The snapshot could not be read.");
            }
            for (int left = in.readInt(); left > 0; left--) {
                applied.add(in.readUTF());
            }
        }

        @Override
        public void writeContentTo(DataOutput out) throws IOException {
            out.writeInt(applied.size());
            for (String command : applied) {
                out.writeUTF(command);
            }
        }
    }

    private final StockDisk disk;
    private final List<String> applied = new ArrayList<>();

    StockNode(String name, List<String> founders, Consumer<Message> network, Path directory) {
        super(name, founders, network);
        disk = new StockDisk(directory);
    }

    @Override
    TestDisk disk() {
        return disk;
    }

    @Override
    void createProtocols(Log openLog) {
        applied.clear();
        // Set a resend interval so long that RAFT's thread effectively never resends by itself. The test triggers every
        // resend.
        raft = new Raft()
                .log(openLog)
                .resendInterval(3_600_000)
                .synchronous(true)
                .stateMachine(new Commands());
        election = new Election();
    }

    /**
     * Installs a JGroups view in which this node comes first. If all logs are equal, this node then wins the elections
     * that it coordinates.
     */
    @Override
    void see(List<Address> view) {
        List<Address> ordered = new ArrayList<>(view);
        ordered.remove(address);
        ordered.add(0, address);
        View seen = View.create(address, 1, ordered);
        raft.handleView(seen);
        ((Election) election).see(seen);
    }

    @Override
    void campaign(Runnable whileWaiting) {
        ((Election) election).round(whileWaiting);
    }

    @Override
    CompletableFuture<?> write(String command) {
        byte[] bytes = command.getBytes(UTF_8);
        try {
            return raft.setAsync(bytes, 0, bytes.length, null);
        } catch (IllegalStateException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    CompletableFuture<List<String>> read() {
        try {
            return raft.getAsync(READ.getBytes(UTF_8), 0, READ.length(), null).thenApply(StockNode::commands);
        } catch (Exception e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    CompletableFuture<List<String>> readAlongWithWrite(String command) {
        return ((Raft) raft)
                .readAlongWithWrite(READ.getBytes(UTF_8), command.getBytes(UTF_8))
                .thenApply(StockNode::commands);
    }

    @Override
    List<String> applied() {
        return List.copyOf(applied);
    }

    @Override
    void compact() throws Exception {
        ((Raft) raft).snapshotNow();
    }

    @Override
    void crashWhileCompacting() throws Exception {
        byte[] untruncated = Files.readAllBytes(disk.entriesFile());
        compact();
        stop();
        Files.write(disk.entriesFile(), untruncated);
    }

    @Override
    boolean hasFailed() {
        return false; // RAFT has no way to stop itself.
    }

    private static List<String> commands(byte[] answer) {
        return answer.length == 0 ? List.of() : List.of(new String(answer, UTF_8).split(","));
    }
}
