package io.elastickv.embedded;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.util.List;

/** A DNS server that resolves a single name, like the name of a Kubernetes headless service. */
public final class NameServer implements AutoCloseable {
    private static final int HEADER_BYTES = 12;
    private static final short TYPE_A = 1;

    private final DatagramSocket socket;
    private final String name;
    private volatile List<String> addresses = List.of();

    public NameServer(String host, String name) throws SocketException {
        this(host, 53, name);
    }

    public NameServer(String host, int port, String name) throws SocketException {
        this.socket = new DatagramSocket(new InetSocketAddress(host, port));
        this.name = name + ".";
        new Thread(this::serve, "name-server").start();
    }

    public int port() {
        return socket.getLocalPort();
    }

    public void publish(List<String> ipv4) {
        addresses = ipv4;
    }

    private void serve() {
        try {
            while (true) {
                DatagramPacket packet = new DatagramPacket(new byte[512], 512);
                socket.receive(packet);
                packet.setLength(answer(ByteBuffer.wrap(packet.getData())));
                socket.send(packet);
            }
        } catch (IOException e) {
            if (!socket.isClosed()) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** Converts a query into its response in place, following RFC 1035, and returns the response's length. */
    private int answer(ByteBuffer message) throws IOException {
        StringBuilder asked = new StringBuilder();
        for (int length = message.position(HEADER_BYTES).get(); length > 0; length = message.get()) {
            byte[] label = new byte[length];
            message.get(label);
            asked.append(new String(label, UTF_8)).append('.');
        }
        boolean known = name.equalsIgnoreCase(asked.toString());
        List<String> found = message.getShort() == TYPE_A && known ? addresses : List.of();
        short internet = message.getShort();
        message.putShort(2, (short) (known ? 0x8580 : 0x8583))
                .putShort(6, (short) found.size())
                .putInt(8, 0);
        for (String address : found) {
            message.putShort((short) (0xc000 | HEADER_BYTES))
                    .putShort(TYPE_A)
                    .putShort(internet)
                    .putInt(1)
                    .putShort((short) 4)
                    .put(InetAddress.getByName(address).getAddress());
        }
        return message.position();
    }

    @Override
    public void close() {
        socket.close();
    }
}
