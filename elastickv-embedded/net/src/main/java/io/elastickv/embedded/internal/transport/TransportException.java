package io.elastickv.embedded.internal.transport;

import io.elastickv.embedded.internal.shared.Causes;
import java.net.BindException;
import java.net.UnknownHostException;

/** Thrown when a node's network cannot be started. The message names the address and the remedy. */
public final class TransportException extends Exception {

    private static final long serialVersionUID = 1L;

    private final boolean portInUse;

    private TransportException(String message, Throwable cause) {
        this(message, cause, false);
    }

    private TransportException(String message, Throwable cause, boolean portInUse) {
        super(message, cause);
        this.portInUse = portInUse;
    }

    public boolean isPortInUse() {
        return portInUse;
    }

    /** Creates an exception that explains why the node could not listen on its address. */
    static TransportException ofStart(ChannelConfig config, Exception e) {
        if (e instanceof UnknownHostException) {
            return new TransportException(
                    "cannot listen on " + config.address() + ": the host name is not known to this machine ("
                            + e.getMessage() + ")."
                            + " Set the node's address to a name or IP address of one of its interfaces",
                    e);
        }
        for (Throwable cause : Causes.of(e)) {
            if (cause instanceof BindException) {
                String message = String.valueOf(cause.getMessage());
                return message.contains("not a valid interface")
                        ? new TransportException(
                                "cannot listen on " + config.bindAddress() + ": this machine has no such address. Set"
                                        + " the node's address to one of this machine's interfaces"
                                        + ". If the node is behind NAT, set bindAddress to a local"
                                        + " interface instead",
                                e)
                        : new TransportException(
                                "cannot listen on " + config.bindAddress()
                                        + ": the port is in use, or this process is not allowed to use it. Stop the"
                                        + " process that uses the port (is a node still running?) or choose another"
                                        + " port",
                                e,
                                true);
            }
        }
        return new TransportException(
                "cannot start the network of " + config.nodeName() + " on " + config.bindAddress() + ": "
                        + e.getMessage(),
                e);
    }
}
