package io.elastickv.status;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.elastickv.api.ElastickvNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;

/**
 * A small HTTP server for the {@link StatusPage} of a node. This class is thread-safe.
 *
 * <pre>{@code
 * StatusServer server = StatusServer.start(node, 7880);
 * System.out.println("Open " + server.uri());
 * }</pre>
 *
 * <p>The server has neither authentication nor TLS. On a loopback address, the server answers only requests whose
 * {@code Host} header is {@code localhost} or a loopback address. This check prevents a website from reading the page
 * through a browser on the same machine (DNS rebinding).
 */
public final class StatusServer implements AutoCloseable {

    private static final int THREADS = 8;

    /** Any port is accepted, because the browser may reach the server through a forwarded port. */
    private static final Pattern LOOPBACK_HOST = Pattern.compile(
            "(localhost\\.?|127(\\.\\d{1,3}){3}|\\[::1]|\\[0:0:0:0:0:0:0:1])(:\\d{1,5})?", Pattern.CASE_INSENSITIVE);

    private final StatusPage page;
    private final HttpServer server;
    private final InetSocketAddress address;
    private final AtomicBoolean closed = new AtomicBoolean();
    private final ExecutorService threads = Executors.newFixedThreadPool(
            THREADS, Thread.ofPlatform().daemon().name("elastickv-status-http").factory());

    private StatusServer(StatusPage page, HttpServer server) {
        this.page = page;
        this.server = server;
        this.address = server.getAddress();
    }

    /**
     * Starts a server on the loopback address, which only programs on this machine can reach.
     *
     * @param node the node that queries the cluster, which may be storage-less
     * @param port the port, or 0 to use any free port
     * @return the running server, which the caller must close
     * @throws IOException if the port is in use
     * @throws IllegalArgumentException if the port is not between 0 and 65535
     */
    public static StatusServer start(ElastickvNode node, int port) throws IOException {
        return start(node, new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    }

    /**
     * Starts a server on the given address. Everybody who can reach the address can read the page.
     *
     * @param node the node that queries the cluster, which may be storage-less
     * @param address the local address and the port; port 0 uses any free port
     * @return the running server, which the caller must close
     * @throws IOException if the address is in use or does not belong to this machine
     */
    public static StatusServer start(ElastickvNode node, InetSocketAddress address) throws IOException {
        StatusServer status = new StatusServer(new StatusPage(node), HttpServer.create(address, 0));
        status.server.createContext("/", status::handle);
        status.server.setExecutor(status.threads);
        status.server.start();
        return status;
    }

    /**
     * Returns the address to open in a browser on this machine.
     *
     * @return the URI of the page, with the port that the server actually uses
     */
    public URI uri() {
        InetAddress host =
                address.getAddress().isAnyLocalAddress() ? InetAddress.getLoopbackAddress() : address.getAddress();
        String literal = host.getHostAddress();
        return URI.create(
                "http://" + (literal.contains(":") ? "[" + literal + "]" : literal) + ":" + address.getPort() + "/");
    }

    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            String host = exchange.getRequestHeaders().getFirst("Host");
            String method = exchange.getRequestMethod();
            String path = exchange.getRequestURI().getPath();
            if (address.getAddress().isLoopbackAddress()
                    && (host == null || !LOOPBACK_HOST.matcher(host).matches())) {
                send(exchange, 403, "text/plain", "This server answers only local requests. Open " + uri());
            } else if (!method.equals("GET") && !method.equals("HEAD")) {
                exchange.getResponseHeaders().set("Allow", "GET, HEAD");
                send(exchange, 405, "text/plain", "The status page is read-only. Use GET.");
            } else if ("/".equals(path)) {
                send(exchange, 200, "text/html", page.html());
            } else if ("/data".equals(path)) {
                sendData(exchange);
            } else {
                send(exchange, 404, "text/plain", "This path does not exist. The status page is at /.");
            }
        }
    }

    private void sendData(HttpExchange exchange) throws IOException {
        long afterMillis;
        try {
            afterMillis = Long.parseLong(parameter(exchange, "after", "0"));
        } catch (NumberFormatException e) {
            send(exchange, 400, "text/plain", "The parameter \"after\" must be an integer.");
            return;
        }
        send(exchange, 200, "application/json", page.json(afterMillis, parameter(exchange, "filter", "")));
    }

    private static String parameter(HttpExchange exchange, String name, String defaultValue) {
        String query = exchange.getRequestURI().getRawQuery();
        for (String pair : query == null ? new String[0] : query.split("&")) {
            if (pair.startsWith(name + "=")) {
                return URLDecoder.decode(pair.substring(name.length() + 1), UTF_8);
            }
        }
        return defaultValue;
    }

    private static void send(HttpExchange exchange, int status, String type, String body) throws IOException {
        Headers headers = exchange.getResponseHeaders();
        headers.set("Content-Type", type + "; charset=utf-8");
        headers.set("Content-Security-Policy", PageHtml.POLICY + "; frame-ancestors 'none'");
        headers.set("X-Content-Type-Options", "nosniff");
        headers.set("Cross-Origin-Resource-Policy", "same-origin");
        headers.set("Cache-Control", "no-store");
        if (exchange.getRequestMethod().equals("HEAD")) {
            exchange.sendResponseHeaders(status, -1);
            return;
        }
        byte[] bytes = body.getBytes(UTF_8);
        exchange.sendResponseHeaders(status, bytes.length);
        exchange.getResponseBody().write(bytes);
    }

    /** Stops the server and releases its port. The node keeps running. Closing a server again has no effect. */
    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            // On an interrupted thread, stop would return before the port is free.
            CompletableFuture.runAsync(() -> server.stop(0), task -> new Thread(task, "elastickv-status-close").start())
                    .join();
            threads.shutdownNow();
        }
    }
}
