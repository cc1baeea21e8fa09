package io.elastickv.cli.internal;

import io.elastickv.status.StatusServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Serves the status page over HTTP. */
@Command(name = "serve", description = "Serves the live, read-only status page over HTTP until the tool is stopped.")
final class ServeCommand extends Subcommand {

    @Option(
            names = "--port",
            paramLabel = "PORT",
            description = "The HTTP port, or 0 for any free port. Default: ${DEFAULT-VALUE}")
    private int port = 7880;

    @Option(
            names = "--bind",
            paramLabel = "ADDRESS",
            description = "The local address to listen on. The page has no authentication, so everybody who can reach "
                    + "the address can read the page. Default: ${DEFAULT-VALUE}")
    private String bind = "127.0.0.1";

    @Option(names = "--for", paramLabel = "DURATION", description = "Stops serving after this time, such as 10m.")
    private @Nullable Duration length;

    @Override
    public Integer call() {
        if (port < 0 || port > 65_535) {
            throw new IllegalArgumentException("--port " + port + ": must be within 0-65535");
        }
        InetSocketAddress address = new InetSocketAddress(bind, port);
        if (address.isUnresolved()) {
            throw new IllegalArgumentException("--bind " + bind + ": is not a known host name or an IP address");
        }
        Output output = output();
        // The command does not wait for leaders, because the page is most useful during an outage.
        try (StatusServer server = StatusServer.start(session().node(), address)) {
            if (!address.getAddress().isLoopbackAddress()) {
                output.warning(
                        "the status page has no authentication, and --bind " + bind + " exposes it to other machines");
            }
            output.result(Json.of("url", server.uri()), "the status page is at " + server.uri());
            TimeUnit.MILLISECONDS.sleep(length == null ? Long.MAX_VALUE : length.toMillis());
            return ExitCode.OK;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return ExitCode.OK;
        } catch (IOException e) {
            return output.error(
                    ExitCode.NOT_APPLIED,
                    "cannot listen on --bind " + bind + " --port " + port + ": " + CommandLines.firstLine(e)
                            + "; choose another port or address");
        }
    }
}
