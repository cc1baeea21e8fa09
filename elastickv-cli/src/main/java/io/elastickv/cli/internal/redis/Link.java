package io.elastickv.cli.internal.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Connection;
import redis.clients.jedis.PushConsumerChain;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisException;
import redis.clients.jedis.util.RedisInputStream;

/**
 * A connection to a Redis server. A command is a list of words, each of which is a byte array or is sent as its
 * {@code toString()}. A reply is null, a {@code Long}, a byte array or a list of replies. Not thread-safe.
 *
 * <p>An error reply that concerns only the command's key causes a {@link KeyException}. Any other failure causes an
 * {@link IllegalStateException} that names the server.
 */
final class Link implements AutoCloseable {

    /** The error replies that later keys would get too, although their code is the general {@code ERR}. */
    private static final List<String> GENERAL_ERRORS =
            List.of("cluster version", "outcome unknown", "unknown command", "max number of clients");

    private final Endpoint endpoint;
    private final PagingConnection connection;
    /** Runs the commands that are needed while a page is still arriving on this link. */
    private @Nullable Link spare;

    private List<Object> selection = List.of();

    Link(Endpoint endpoint) {
        this.endpoint = endpoint;
        try {
            connection = new PagingConnection(endpoint);
        } catch (JedisException e) {
            throw failed(e);
        }
    }

    /** Runs a command whose reply may be null. */
    @Nullable
    Object call(Object... words) {
        if (words[0].equals("SELECT")) {
            selection = List.of(words);
            closeSpare();
        }
        return callAll(List.of(List.of(words))).get(0);
    }

    /** Runs a scan or a range command, and returns the scan's cursor. The page's action may run optional commands. */
    String readPage(PageReader page, boolean scan, Object... words) {
        send(List.of(words));
        Object reply;
        connection.reader = in -> page.read(in, scan);
        try {
            reply = guarded(() -> connection.getMany(1)).get(0);
        } finally {
            connection.reader = null;
        }
        String cursor = text(checked(reply));
        page.finish();
        return cursor;
    }

    private Link spare() {
        if (spare == null) {
            spare = new Link(endpoint);
            if (!selection.isEmpty()) {
                spare.call(selection.toArray());
            }
        }
        return spare;
    }

    private void closeSpare() {
        if (spare != null) {
            spare.close();
            spare = null;
        }
    }

    /** Runs a command that the copy can do without. Returns null if the server refuses the command. */
    @Nullable
    Object callIfPossible(Object... words) {
        return callUnless("(?s)(NOPERM|ERR).*", words);
    }

    /** Runs a command, and returns null if the server does not know the command. A missing permission is a failure. */
    @Nullable
    Object callIfKnown(Object... words) {
        return callUnless("(?s)ERR unknown command.*", words);
    }

    private @Nullable Object callUnless(String toleratedErrors, Object... words) {
        if (connection.reader != null) {
            return spare().callUnless(toleratedErrors, words);
        }
        send(List.of(words));
        Object reply = guarded(() -> connection.getMany(1)).get(0);
        return reply instanceof JedisDataException error
                        && String.valueOf(error.getMessage()).matches(toleratedErrors)
                ? null
                : checked(reply);
    }

    /** Sends several commands at once, and returns their replies. */
    List<Object> callAll(List<List<Object>> commands) {
        commands.forEach(this::send);
        List<Object> replies = guarded(() -> connection.getMany(commands.size()));
        replies.forEach(this::checked);
        return replies;
    }

    /** Runs commands between {@code MULTI} and {@code EXEC}, and returns their replies. */
    List<Object> transact(List<List<Object>> commands) {
        List<List<Object>> all = new ArrayList<>(commands);
        all.add(0, List.of("MULTI"));
        all.add(List.of("EXEC"));
        List<Object> replies = list(callAll(all).get(all.size() - 1));
        replies.forEach(this::checked);
        return replies;
    }

    private void send(List<Object> command) {
        byte[][] words = command.stream().map(Link::bytes).toArray(byte[][]::new);
        try {
            connection.sendCommand(() -> words[0], Arrays.copyOfRange(words, 1, words.length));
        } catch (JedisException e) {
            throw failed(e);
        }
    }

    private @Nullable Object checked(@Nullable Object reply) {
        if (reply instanceof JedisDataException error) {
            String message = String.valueOf(error.getMessage());
            if (message.startsWith("WRONGTYPE")) {
                throw new KeyException("the key changed its type during the copy");
            }
            if (message.startsWith("ERR") && GENERAL_ERRORS.stream().noneMatch(message::contains)) {
                throw new KeyException(endpoint + " replied: " + message);
            }
            throw failed(error);
        }
        return reply;
    }

    private <T> T guarded(Supplier<T> operation) {
        try {
            return operation.get();
        } catch (JedisException e) {
            throw failed(e);
        }
    }

    private IllegalStateException failed(JedisException e) {
        // The arguments are the user's data.
        String message = String.valueOf(e.getMessage()).replaceFirst("(?s), with args beginning with.*", "");
        Throwable cause = e.getCause() != null || e.getSuppressed().length == 0 ? e.getCause() : e.getSuppressed()[0];
        return new IllegalStateException(
                endpoint + ": " + message + (cause == null ? "" : " (" + cause.getMessage() + ")"), e);
    }

    static byte[] bytes(@Nullable Object word) {
        return word instanceof byte[] bytes ? bytes : String.valueOf(word).getBytes(UTF_8);
    }

    static String text(@Nullable Object reply) {
        return new String(bytes(reply), UTF_8);
    }

    static long number(@Nullable Object reply) {
        return reply instanceof Long number ? number : Long.parseLong(text(reply));
    }

    @SuppressWarnings("unchecked")
    static List<Object> list(@Nullable Object reply) {
        return reply == null ? List.of() : (List<Object>) reply;
    }

    /** Converts a reply that alternates names and values. A name whose value is null is left out. */
    static Map<String, Object> map(@Nullable Object reply) {
        List<Object> items = list(reply);
        Map<String, Object> map = new HashMap<>();
        for (int i = 0; i + 1 < items.size(); i += 2) {
            if (items.get(i + 1) != null) {
                map.put(text(items.get(i)), items.get(i + 1));
            }
        }
        return map;
    }

    @Override
    public void close() {
        closeSpare();
        try {
            connection.close();
        } catch (JedisException e) {
            // A broken connection cannot be flushed, but its socket is closed anyway.
        }
    }

    /** A connection whose next reply can be read by the caller instead of Jedis. */
    private static final class PagingConnection extends Connection {
        private @Nullable Function<RedisInputStream, Object> reader;

        PagingConnection(Endpoint endpoint) {
            super(endpoint.address, endpoint.config);
        }

        @Override
        protected Object protocolRead(RedisInputStream in, PushConsumerChain pushes) {
            return reader == null ? super.protocolRead(in, pushes) : reader.apply(in);
        }
    }
}
