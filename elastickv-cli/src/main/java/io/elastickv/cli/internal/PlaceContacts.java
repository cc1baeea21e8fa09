package io.elastickv.cli.internal;

import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.internal.lifecycle.disposable.RecordLookups;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;

/** Takes the settings for connecting to a cluster from the cluster's meeting place, which is only read. */
final class PlaceContacts {
    private PlaceContacts() {}

    /** Returns the given settings, with the seeds, the host and the secret added where the user has set none. */
    static ToolSession.Settings complete(ToolSession.Settings given, MeetingPlace place) throws IOException {
        String record = place.read(RecordLookups.RECORD_NAME)
                .orElseThrow(() ->
                        new IOException("the meeting place has no cluster. Check the location and --cluster-name"))
                .text();
        List<String> seeds = given.seeds().isEmpty() ? RecordLookups.addressesIn(record) : given.seeds();
        if (seeds.isEmpty()) {
            throw new IOException("the meeting place lists no running instance. Start the application first");
        }
        return new ToolSession.Settings(
                seeds,
                given.timeout(),
                given.host() != null ? given.host() : hostFacing(seeds),
                RecordLookups.secretIn(record).map(given.security()::orSecret).orElse(given.security()),
                given.engine());
    }

    /** Returns the local address of the route to the members. Connecting a datagram socket sends nothing. */
    private static String hostFacing(List<String> seeds) throws IOException {
        IOException failure = null;
        for (String seed : seeds) {
            PeerAddress member = PeerAddress.parse(seed);
            try (DatagramSocket socket = new DatagramSocket(null)) {
                socket.connect(new InetSocketAddress(InetAddress.getAllByName(member.host())[0], member.port()));
                InetAddress local = socket.getLocalAddress();
                if (!local.isAnyLocalAddress()) {
                    return local.getHostAddress();
                }
            } catch (IOException e) {
                failure = e;
            }
        }
        throw new IOException(
                "found no route to the instances at " + seeds + ". Run the tool in their network, or pass --host",
                failure);
    }
}
