package io.elastickv.embedded.internal.tls;

import io.elastickv.embedded.internal.common.HostNames;
import io.elastickv.embedded.internal.shared.Causes;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Checks that a trusted certificate belongs to the expected peer, and explains why a certificate is rejected. */
public final class PeerCertificates {
    private static final int DNS_NAME = 2;
    private static final int IP_ADDRESS = 7;

    private PeerCertificates() {}

    /**
     * Returns the reason for rejecting the peer of a session, or null if the peer is accepted. This method may block on
     * a DNS lookup.
     *
     * @param host the host name that the peer announced
     * @param address the IP address at which the peer is reached
     */
    public static @Nullable String objection(
            TlsSession session, @Nullable String requiredName, String host, InetAddress address) throws IOException {
        X509Certificate peer = session.peerCertificate();
        // Check the validity period here, because the JDK does not check it for a certificate that is itself in the
        // trust store.
        String outOfDate = outOfDate(peer);
        if (outOfDate != null) {
            return outOfDate;
        }
        if (requiredName != null) {
            return missingName(peer, requiredName);
        }
        if (hasSameNames(peer, session.ownCertificate()) || namesHost(peer, host, address)) {
            return null;
        }
        Set<String> names = names(peer, DNS_NAME);
        names.addAll(names(peer, IP_ADDRESS));
        return describe(peer) + " names " + names + ", not the host " + host + " at " + address.getHostAddress()
                + "; issue a certificate for that host, give all nodes the same certificate, or use Tls.requireName";
    }

    /**
     * Returns whether the peer's certificate has the same subject, DNS names and IP addresses as this node's
     * certificate. All nodes of a cluster may share one certificate. Comparing the names recognizes the shared
     * certificate even during a renewal, when only one of the two nodes has the new version.
     */
    private static boolean hasSameNames(X509Certificate peer, @Nullable X509Certificate own) throws IOException {
        return own != null
                && own.getSubjectX500Principal().equals(peer.getSubjectX500Principal())
                && names(own, DNS_NAME).equals(names(peer, DNS_NAME))
                && names(own, IP_ADDRESS).equals(names(peer, IP_ADDRESS));
    }

    /** Returns a message if the certificate does not contain the required DNS name, and null otherwise. */
    static @Nullable String missingName(X509Certificate peer, String requiredName) throws IOException {
        Set<String> names = names(peer, DNS_NAME);
        boolean named = names.stream().anyMatch(name -> matches(requiredName, name));
        return named ? null : describe(peer) + " names " + names + ", but " + requiredName + " is required";
    }

    private static boolean namesHost(X509Certificate peer, String host, InetAddress address) throws IOException {
        return names(peer, IP_ADDRESS).stream().anyMatch(ip -> leadsTo(ip, address))
                || (names(peer, DNS_NAME).stream().anyMatch(name -> matches(name, host)) && leadsTo(host, address));
    }

    private static boolean leadsTo(String host, InetAddress address) {
        try {
            return HostNames.lookUp(host).contains(address);
        } catch (UnknownHostException e) {
            return false;
        }
    }

    /** Returns whether a name matches a pattern. As in RFC 6125, a leading {@code *} matches exactly one label. */
    static boolean matches(String pattern, String name) {
        int dot = name.indexOf('.');
        return pattern.equalsIgnoreCase(name) || (dot > 0 && pattern.equalsIgnoreCase("*" + name.substring(dot)));
    }

    private static Set<String> names(X509Certificate certificate, int type) throws IOException {
        try {
            return Stream.ofNullable(certificate.getSubjectAlternativeNames())
                    .flatMap(Collection::stream)
                    .filter(name -> name.get(0).equals(type))
                    .map(name -> name.get(1).toString())
                    .collect(Collectors.toCollection(TreeSet::new));
        } catch (CertificateParsingException e) {
            throw new SSLException("the names in " + describe(certificate) + " cannot be read", e);
        }
    }

    /** Returns a message if the certificate has expired or is not valid yet, and null otherwise. */
    static @Nullable String outOfDate(X509Certificate certificate) {
        Instant from = certificate.getNotBefore().toInstant();
        Instant until = certificate.getNotAfter().toInstant();
        Instant now = Instant.now();
        if (now.isAfter(until)) {
            return describe(certificate) + " expired at " + until + ": renew it";
        }
        return now.isBefore(from) ? describe(certificate) + " is valid only from " + from + ": check the clocks" : null;
    }

    /**
     * Returns an explanation of a failed handshake. If the peer rejected this node, only the peer's TLS alert is known.
     */
    public static String explain(SSLException failure, TlsSession session) {
        X509Certificate own = session.ownCertificate();
        Throwable root = Causes.of(failure).getLast();
        boolean refusedHere = Causes.of(failure).stream().anyMatch(CertificateException.class::isInstance);
        String detail = " (" + root.getMessage() + ")";
        if (root instanceof CertificateExpiredException) {
            return "its certificate has expired" + detail + ": renew it";
        }
        String outOfDate = own == null ? null : outOfDate(own);
        if (outOfDate != null) {
            return "on this node " + outOfDate;
        }
        return (refusedHere ? "its certificate is not trusted" : "the TLS handshake failed") + detail
                + "; both nodes need the same shared secret, or valid certificates for client and server use"
                + " from an authority that the other trusts";
    }

    private static String describe(X509Certificate certificate) {
        return "the certificate '" + certificate.getSubjectX500Principal() + "'";
    }
}
