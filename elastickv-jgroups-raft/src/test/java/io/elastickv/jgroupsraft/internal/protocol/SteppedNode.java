package io.elastickv.jgroupsraft.internal.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jgroups.Address;
import org.jgroups.Message;
import org.jgroups.protocols.raft.ELECTION;
import org.jgroups.protocols.raft.Log;
import org.jgroups.protocols.raft.LogEntry;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.raft.util.Utils;
import org.jgroups.stack.Protocol;
import org.jgroups.util.ExtendedUUID;

/**
 * A test node without a JGroups channel and without threads. The node does nothing until the test calls it, and the
 * test decides what happens to each message that the node sends. The node's replicated state is the list of applied
 * commands.
 */
abstract class SteppedNode {
    final String name;
    final List<String> founders;

    /** The command on which the state machine throws an exception. */
    String failingCommand = "";

    /** Whether the installation of a snapshot fails. */
    boolean failsToInstall;

    /** Runs once, just before the next write of entries to the log. */
    Runnable beforeNextAppend = () -> {};

    RAFT raft;
    ELECTION election;
    Address address;

    private final Consumer<Message> network;
    private Log log;
    private int starts;
    private boolean running;

    SteppedNode(String name, List<String> founders, Consumer<Message> network) {
        this.name = name;
        this.founders = founders;
        this.network = network;
    }

    abstract TestDisk disk();

    /** Sets {@link #raft} and {@link #election} to new protocols that use the log. */
    abstract void createProtocols(Log openLog);

    abstract void see(List<Address> view);

    /** Coordinates one voting round. {@code whileWaiting} runs after the node has requested the votes. */
    abstract void campaign(Runnable whileWaiting);

    abstract CompletableFuture<?> write(String command);

    /** Reads the state through the protocol. */
    abstract CompletableFuture<List<String>> read();

    /** Submits a read and a write that the protocol takes from its queue together. */
    abstract CompletableFuture<List<String>> readAlongWithWrite(String command);

    abstract List<String> applied();

    /** Writes a snapshot and removes the entries that the snapshot covers. */
    abstract void compact() throws Exception;

    /** Writes a snapshot, and stops before the log is truncated. */
    abstract void crashWhileCompacting() throws Exception;

    /** Returns whether the protocol has stopped because of an error. */
    abstract boolean hasFailed();

    /** Lets the protocol handle what is in its queue. */
    void step() {}

    /** Advances the node's clock. */
    void passTime(Duration time) {}

    /** Starts the node from its disk, with a new address. */
    void start() throws Exception {
        address = new ExtendedUUID(name.hashCode(), ++starts).put(RAFT.raft_id_key, name.getBytes(UTF_8));
        log = disk().open();
        createProtocols(observed(log));
        raft.members(founders).raftId(name);
        election.setDownProtocol(new Protocol() {
            @Override
            public Object down(Message message) {
                network.accept(message.setSrc(address));
                return message;
            }
        });
        election.setUpProtocol(raft);
        raft.setDownProtocol(election);
        election.setAddress(address);
        raft.setAddress(address);
        election.init();
        raft.init();
        raft.start();
        running = true;
        step();
    }

    void stop() throws IOException {
        if (running) {
            running = false;
            raft.stop();
            log.close();
        }
    }

    void cutPower() throws Exception {
        disk().cutPower();
        stop();
    }

    boolean isRunning() {
        return running;
    }

    void receive(Message message) {
        election.up(message);
        step();
    }

    /** Makes a leader contact its followers, as its timer would. */
    void resend() {
        raft.flushCommitTable();
        step();
    }

    /** Submits a write and ignores its outcome. */
    void submit(String command) {
        CompletableFuture<?> unused = write(command);
    }

    /** Returns the commands in the log, without the protocol's own entries. */
    List<String> stored() {
        List<String> commands = new ArrayList<>();
        log.forEach((entry, index) -> {
            if (!entry.internal() && entry.length() > 0) {
                commands.add(commandOf(entry));
            }
        });
        return commands;
    }

    /** Returns the index of a command that is in the log. */
    long indexOf(String command) {
        for (long index = log.lastAppended(); index > 0; index--) {
            if (commandOf(log.get(index)).equals(command)) {
                return index;
            }
        }
        throw new IllegalStateException(name + " does not store " + command);
    }

    Log log() {
        return log;
    }

    static String commandOf(LogEntry entry) {
        return entry.command() == null ? "" : new String(entry.command(), entry.offset(), entry.length(), UTF_8);
    }

    static String nameOf(Address address) {
        return Utils.extractRaftId(address);
    }

    /** Carries out a call of the protocol to its log. */
    Object intercept(Log target, Method method, Object[] arguments) throws Throwable {
        if (method.getName().equals("append")) {
            Runnable action = beforeNextAppend;
            beforeNextAppend = () -> {};
            action.run();
        }
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }

    private Log observed(Log target) {
        InvocationHandler handler = (proxy, method, arguments) -> intercept(target, method, arguments);
        return (Log) Proxy.newProxyInstance(Log.class.getClassLoader(), new Class<?>[] {Log.class}, handler);
    }
}
