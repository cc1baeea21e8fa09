package io.elastickv.embedded.internal.tls;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.Tls;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PublicKey;
import java.security.Signature;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Base64;
import java.util.HexFormat;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;

/** A certificate authority for tests, which writes PEM files. */
public final class TestAuthority {
    private static final byte[] ECDSA_WITH_SHA256 = hex("300a06082a8648ce3d040302");
    private static final byte[] VERSION_3 = hex("a003020102");
    private static final byte[] IS_AUTHORITY = hex("300f0603551d130101ff040530030101ff");
    private static final byte[] ALTERNATIVE_NAMES = hex("0603551d11");
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyyMMddHHmmss'Z'").withZone(ZoneOffset.UTC);

    private final String name;
    private final KeyPair keys = newKeys();
    private final byte[] certificate;

    public TestAuthority(String name) throws GeneralSecurityException {
        this.name = name;
        this.certificate = sign(name, keys.getPublic(), Duration.ofDays(1), IS_AUTHORITY);
    }

    /**
     * Writes {@code tls.crt} and {@code tls.key} for a host name or an IPv4 address. A negative {@code validity}
     * produces an expired certificate.
     */
    public void issue(Path directory, String subject, String host, Duration validity)
            throws GeneralSecurityException, IOException {
        KeyPair pair = newKeys();
        byte[] named = Character.isDigit(host.charAt(0))
                ? Der.of(0x87, InetAddress.getByName(host).getAddress())
                : Der.of(0x82, host.getBytes(UTF_8));
        byte[] extension =
                Der.of(Der.SEQUENCE, ALTERNATIVE_NAMES, Der.of(Der.OCTET_STRING, Der.of(Der.SEQUENCE, named)));
        Files.createDirectories(directory);
        Files.writeString(
                directory.resolve("tls.crt"), pem("CERTIFICATE", sign(subject, pair.getPublic(), validity, extension)));
        Files.writeString(
                directory.resolve("tls.key"),
                pem("PRIVATE KEY", pair.getPrivate().getEncoded()));
    }

    /** Writes {@code ca.crt}. */
    public static void trust(Path directory, TestAuthority... authorities) throws IOException {
        Files.writeString(
                directory.resolve("ca.crt"),
                Stream.of(authorities)
                        .map(one -> pem("CERTIFICATE", one.certificate))
                        .collect(Collectors.joining()));
    }

    /** Returns the TLS settings that use the files in {@code directory}. */
    public static Tls tls(Path directory) {
        return Tls.pem(directory.resolve("tls.crt"), directory.resolve("tls.key"), directory.resolve("ca.crt"));
    }

    private byte[] sign(String subject, PublicKey key, Duration validity, byte[] extension)
            throws GeneralSecurityException {
        byte[] body = Der.of(
                Der.SEQUENCE,
                VERSION_3,
                Der.of(Der.INTEGER, BigInteger.valueOf(System.nanoTime()).abs().toByteArray()),
                ECDSA_WITH_SHA256,
                new X500Principal("CN=" + name).getEncoded(),
                Der.of(Der.SEQUENCE, time(Duration.ofDays(-7)), time(validity)),
                new X500Principal("CN=" + subject).getEncoded(),
                key.getEncoded(),
                Der.of(0xa3, Der.of(Der.SEQUENCE, extension)));
        Signature signature = Signature.getInstance("SHA256withECDSA");
        signature.initSign(keys.getPrivate());
        signature.update(body);
        return Der.of(Der.SEQUENCE, body, ECDSA_WITH_SHA256, Der.of(Der.BIT_STRING, new byte[1], signature.sign()));
    }

    private static byte[] time(Duration fromNow) {
        return Der.of(
                Der.GENERALIZED_TIME, TIME.format(Instant.now().plus(fromNow)).getBytes(UTF_8));
    }

    private static KeyPair newKeys() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(256);
        return generator.generateKeyPair();
    }

    private static String pem(String label, byte[] bytes) {
        return "-----BEGIN " + label + "-----\n" + Base64.getMimeEncoder().encodeToString(bytes) + "\n-----END " + label
                + "-----\n";
    }

    private static byte[] hex(String digits) {
        return HexFormat.of().parseHex(digits);
    }
}
