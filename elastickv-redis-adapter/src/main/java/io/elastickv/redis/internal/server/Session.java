package io.elastickv.redis.internal.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.shared.MessageBus.Scope;
import io.elastickv.redis.internal.acl.Account;
import io.elastickv.redis.internal.acl.User;
import io.elastickv.redis.internal.command.ClientState;
import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.Multi;
import io.elastickv.redis.internal.command.Server;
import io.elastickv.redis.internal.command.Subscriber;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * The state of a connected client. The state is modified on the connection's event loop and may be read from any
 * thread.
 */
final class Session implements ClientState, Subscriber.Client {

    /** The operations that a session needs from its connection. */
    interface Control extends Subscriber.Connection {
        /** See {@link ClientState#closeAfterReplies()}. */
        void closeAfterReplies();

        /** Notifies the connection that the client has authenticated, or that it must authenticate again. */
        void authenticated(boolean value);

        /** Notifies the connection that its command has started to wait for data. May be called from any thread. */
        void startedWaiting();
    }

    private final long id;
    private final SocketAddress remote;
    private final SocketAddress local;
    private final Server server;
    private final Control control;
    private final Subscriber subscriber;
    private final long createdNanos = System.nanoTime();

    private volatile String name = "";
    private volatile String libraryName = "";
    private volatile String libraryVersion = "";
    private volatile boolean resp3;
    private volatile int database;
    private volatile @Nullable Account account;
    private volatile long lastNanos = createdNanos;
    private volatile String lastCommand = "NULL";
    private volatile String flags = "";
    private volatile boolean blocked;
    private volatile boolean hungUp;
    private final Multi multi = new Multi();
    private ReplyMode replies = ReplyMode.ON;
    private boolean skipping;

    Session(long id, SocketAddress remote, SocketAddress local, Server server, Control control) {
        this.id = id;
        this.remote = remote;
        this.local = local;
        this.server = server;
        this.account = server.users().anonymous();
        this.control = control;
        this.subscriber = new Subscriber(this, control);
    }

    /** Returns whether the reply to the command that is starting must be suppressed. */
    boolean suppressNext() {
        skipping = false;
        if (replies == ReplyMode.ON) {
            return false;
        }
        if (replies == ReplyMode.SKIP_NEXT) {
            replies = ReplyMode.ON;
            skipping = true;
        }
        return true;
    }

    /**
     * Returns whether the reply mode still suppresses a command's reply after the command has run. The answer that
     * {@link #suppressNext} gave before the command is not final, because the command itself can change the mode. For
     * example, {@code CLIENT REPLY ON} starts while replies are off, but must get a reply.
     */
    boolean suppresses() {
        boolean result = replies == ReplyMode.OFF || skipping;
        skipping = false;
        return result;
    }

    void lastCommand(@Nullable CommandSpec spec) {
        lastNanos = System.nanoTime();
        if (spec != null) {
            lastCommand = spec.fullName();
        }
    }

    @Override
    public Server server() {
        return server;
    }

    @Override
    public long id() {
        return id;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public void name(String value) {
        name = value;
    }

    @Override
    public String library(boolean version) {
        return version ? libraryVersion : libraryName;
    }

    @Override
    public void library(boolean version, String value) {
        if (version) {
            libraryVersion = value;
        } else {
            libraryName = value;
        }
    }

    @Override
    public boolean resp3() {
        return resp3;
    }

    @Override
    public void resp3(boolean value) {
        resp3 = value;
    }

    @Override
    public int database() {
        return database;
    }

    @Override
    public void database(int index) {
        database = index;
    }

    boolean authenticated() {
        return account != null;
    }

    @Override
    public @Nullable User user() {
        Account present = account;
        return present == null ? null : present.user();
    }

    @Override
    public void account(@Nullable Account value) {
        account = value;
        control.authenticated(value != null);
    }

    @Override
    public Subscriber subscriber() {
        return subscriber;
    }

    @Override
    public Multi multi() {
        return multi;
    }

    @Override
    public void replies(ReplyMode value) {
        skipping &= value != ReplyMode.ON;
        // CLIENT REPLY SKIP has no effect while replies are off.
        if (value != ReplyMode.SKIP_NEXT || replies != ReplyMode.OFF) {
            replies = value;
        }
    }

    @Override
    public void flag(char letter, boolean on) {
        String without = flags.replace(String.valueOf(letter), "");
        flags = on ? without + letter : without;
    }

    @Override
    public void blocked(boolean value) {
        blocked = value;
        if (value) {
            control.startedWaiting();
        }
    }

    boolean isBlocked() {
        return blocked;
    }

    void hangUp() {
        hungUp = true;
    }

    @Override
    public boolean hungUp() {
        return hungUp;
    }

    @Override
    public String remoteAddress() {
        return text(remote);
    }

    @Override
    public String localAddress() {
        return text(local);
    }

    public static String text(SocketAddress address) {
        if (address instanceof InetSocketAddress inet && inet.getAddress() != null) {
            String host = inet.getAddress().getHostAddress();
            int zone = host.indexOf('%');
            host = zone < 0 ? host : host.substring(0, zone);
            return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + inet.getPort();
        }
        return address.toString();
    }

    @Override
    public void reset() {
        subscriber.reset();
        name = "";
        resp3 = false;
        database = 0;
        flags = "";
        replies = ReplyMode.ON;
        multi.discard();
        account(server.users().anonymous());
    }

    @Override
    public void closeAfterReplies() {
        control.closeAfterReplies();
    }

    @Override
    public void kill() {
        control.kill();
    }

    @Override
    public String describe() {
        long now = System.nanoTime();
        User user = user();
        int queued = multi.size();
        String letters =
                (subscriber.isSubscribed() ? "P" : "") + (queued < 0 ? "" : "x") + (blocked ? "b" : "") + flags;
        return "id=" + id + " addr=" + remoteAddress() + " laddr=" + localAddress() + " fd=" + (id + 7) + " name="
                + name
                + " age=" + (now - createdNanos) / 1_000_000_000L + " idle=" + (now - lastNanos) / 1_000_000_000L
                + " flags=" + (letters.isEmpty() ? "N" : letters)
                + " db=" + database + " sub=" + subscriber.count(Scope.CHANNEL) + " psub="
                + subscriber.count(Scope.PATTERN)
                + " ssub=" + subscriber.count(Scope.SHARD_CHANNEL) + " multi=" + queued
                + " qbuf=0 qbuf-free=0 argv-mem=0 multi-mem=0 rbs=0 rbp=0 obl=0 oll=0"
                + " omem=0 tot-mem=0 events=r cmd=" + lastCommand + " user="
                + (user != null ? new String(user.name().getBytes(ISO_8859_1), UTF_8) : "(superuser)")
                + " redir=-1 resp=" + (resp3 ? 3 : 2) + " lib-name=" + libraryName + " lib-ver=" + libraryVersion;
    }
}
