package io.elastickv.cli.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.PushConsumerChainImpl;
import redis.clients.jedis.exceptions.JedisException;
import redis.clients.jedis.util.RedisInputStream;

/** A server with a fixed reply to each command, which stands in for a Redis that is newer than the installed one. */
final class ScriptedRedis implements AutoCloseable {

    private final ServerSocket server = new ServerSocket(0, 50, InetAddress.getByName("127.0.0.1"));
    private final Map<String, String> replies;

    /** @param replies the replies by command, in the Redis protocol but with a bar for each line break */
    ScriptedRedis(Map<String, String> replies) throws IOException {
        this.replies = replies;
        new Thread(this::serve).start();
    }

    String url() {
        return "redis://127.0.0.1:" + server.getLocalPort();
    }

    private void serve() {
        try (Socket socket = server.accept()) {
            new Thread(this::serve).start();
            RedisInputStream in = new RedisInputStream(socket.getInputStream());
            while (true) {
                String command =
                        new String((byte[]) ((List<?>) Protocol.read(in, PushConsumerChainImpl.of())).get(0), UTF_8);
                String reply = replies.getOrDefault(command, "-ERR unknown command") + "|";
                socket.getOutputStream().write(reply.replace("|", "\r\n").getBytes(UTF_8));
            }
        } catch (IOException | JedisException e) {
            // The client has disconnected, or the server is closed.
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
