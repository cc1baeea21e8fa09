package io.elastickv.status;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One tab of a headless Chromium, controlled through the DevTools protocol. This needs no driver and no download. */
final class Browser implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final int WIDTH = 1100;
    private static final int HEIGHT = 1230;
    private static final ObjectMapper JSON = new ObjectMapper();

    private final Map<Integer, CompletableFuture<JsonNode>> pending = new ConcurrentHashMap<>();
    private final List<JsonNode> events = new CopyOnWriteArrayList<>();
    private final Process process;
    private WebSocket socket;
    private @Nullable String session;
    private int lastId;

    private Browser(Process process) {
        this.process = process;
    }

    /** Finds Chromium. Skips the test if Chromium is missing, unless the property {@code browser.required} is true. */
    static Path find() {
        Optional<Path> found = Stream.of(System.getenv("PATH").split(File.pathSeparator))
                .flatMap(directory -> Stream.of("chromium", "google-chrome").map(name -> Path.of(directory, name)))
                .filter(Files::isExecutable)
                .findFirst();
        String message = "This test needs chromium or google-chrome on the PATH. On Debian: apt-get install chromium";
        assumeTrue(found.isPresent() || Boolean.getBoolean("browser.required"), message);
        return found.orElseThrow(() -> new AssertionError(message));
    }

    /** Starts the browser, with the browser profile and the log file in the given directory. */
    static Browser start(Path executable, Path directory) throws IOException {
        Path log = directory.resolve("browser.log");
        List<String> command = new ArrayList<>(List.of(
                executable.toString(),
                "--headless",
                "--disable-gpu",
                "--hide-scrollbars",
                "--disable-dev-shm-usage",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-extensions",
                "--disable-quic",
                "--disable-sync",
                "--disable-background-timer-throttling",
                "--disable-renderer-backgrounding",
                "--no-first-run",
                "--no-proxy-server",
                "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                "--remote-debugging-port=0",
                "--user-data-dir=" + directory,
                "about:blank"));
        if (System.getProperty("user.name").equals("root")) {
            // Disable the sandbox, because Chromium refuses to start as root with the sandbox. That is acceptable here,
            // because the browser opens only the test's pages.
            command.add(1, "--no-sandbox");
        }
        Browser browser = new Browser(new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start());
        try {
            browser.connect(directory.resolve("DevToolsActivePort"));
            return browser;
        } catch (RuntimeException | IOException e) {
            browser.close();
            throw new AssertionError("The browser did not start. Its output was:\n" + Files.readString(log), e);
        }
    }

    private void connect(Path portFile) throws IOException {
        await().atMost(TIMEOUT)
                .until(() ->
                        Files.exists(portFile) && Files.readAllLines(portFile).size() == 2);
        List<String> portAndPath = Files.readAllLines(portFile);
        socket = HttpClient.newHttpClient()
                .newWebSocketBuilder()
                .buildAsync(URI.create("ws://127.0.0.1:" + portAndPath.get(0) + portAndPath.get(1)), new Receiver())
                .orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .join();
        JsonNode target = call("Target.createTarget", Map.of("url", "about:blank"));
        session = call("Target.attachToTarget", Map.of("targetId", target.get("targetId"), "flatten", true))
                .get("sessionId")
                .asText();
        for (String domain : List.of("Page", "Runtime", "Log", "Network")) {
            call(domain + ".enable", Map.of());
        }
        call(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", WIDTH, "height", HEIGHT, "deviceScaleFactor", 1, "mobile", false));
    }

    private final class Receiver implements WebSocket.Listener {

        private final StringBuilder text = new StringBuilder();

        @Override
        public @Nullable CompletionStage<?> onText(WebSocket source, CharSequence part, boolean last) {
            text.append(part);
            if (last) {
                try {
                    JsonNode message = JSON.readTree(text.toString());
                    if (message.has("id")) {
                        pending.remove(message.get("id").asInt()).complete(message);
                    } else {
                        events.add(message);
                    }
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
                text.setLength(0);
            }
            source.request(1);
            return null;
        }
    }

    private synchronized JsonNode call(String method, Map<String, ?> parameters) {
        var request = JSON.createObjectNode().put("id", ++lastId).put("method", method);
        request.set("params", JSON.valueToTree(parameters));
        if (session != null) {
            request.put("sessionId", session);
        }
        CompletableFuture<JsonNode> future = new CompletableFuture<>();
        pending.put(lastId, future);
        socket.sendText(request.toString(), true).join();
        JsonNode response =
                future.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
        if (response.has("error") || response.get("result").has("exceptionDetails")) {
            throw new AssertionError(method + " failed: " + response);
        }
        return response.get("result");
    }

    private Stream<JsonNode> events(String method) {
        return events.stream()
                .filter(event -> event.get("method").asText().equals(method))
                .map(event -> event.get("params"));
    }

    /** Opens a page and waits until the page has been loaded. */
    void open(URI uri) {
        String loader = call("Page.navigate", Map.of("url", uri.toString()))
                .get("loaderId")
                .asText();
        await().atMost(TIMEOUT)
                .until(() -> events("Page.frameNavigated")
                                .anyMatch(event ->
                                        event.at("/frame/loaderId").asText().equals(loader))
                        && evaluate("document.readyState").asText().equals("complete"));
    }

    /** Evaluates a JavaScript expression in the page. */
    JsonNode evaluate(String expression) {
        return call("Runtime.evaluate", Map.of("expression", expression, "returnByValue", true))
                .at("/result/value");
    }

    /** Returns the text that an element displays. The cells of a table are separated by tabs. */
    String text(String id) {
        return evaluate("(e => e.hidden ? '' : e.innerText)(document.getElementById('" + id + "'))")
                .asText();
    }

    /** Returns the URLs that the tab has requested. */
    List<String> requests() {
        return events("Network.requestWillBeSent")
                .map(event -> event.at("/request/url").asText())
                .toList();
    }

    /** Returns the uncaught exceptions and the violations of the Content-Security-Policy. */
    List<JsonNode> errors() {
        return Stream.concat(
                        events("Runtime.exceptionThrown"),
                        events("Log.entryAdded")
                                .filter(event ->
                                        event.at("/entry/source").asText().equals("security")))
                .toList();
    }

    /** Selects the color scheme {@code light} or {@code dark}. */
    void useColorScheme(String scheme) {
        call(
                "Emulation.setEmulatedMedia",
                Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
    }

    /** Saves the upper part of the page as a PNG file. */
    void screenshot(Path file) throws IOException {
        String png = call("Page.captureScreenshot", Map.of()).get("data").asText();
        Files.write(file, Base64.getDecoder().decode(png));
    }

    /**
     * Asks the browser to exit, and then kills any remaining browser process. Asking first lets the browser delete its
     * temporary files.
     */
    @Override
    public void close() {
        List<ProcessHandle> children = process.descendants().toList();
        process.destroy();
        process.onExit().completeOnTimeout(process, 10, TimeUnit.SECONDS).join();
        process.destroyForcibly();
        children.forEach(ProcessHandle::destroyForcibly);
    }
}
