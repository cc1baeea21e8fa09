package io.elastickv.redis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * A key store created with the JDK's keytool. It contains a certificate authority and the keys "valid", "expired" and
 * "stranger".
 */
record Certificates(Path file) {

    private static final String PASSWORD = "changeit";

    static Certificates make(Path directory) throws Exception {
        Certificates made = new Certificates(directory.resolve("keys.jks"));
        made.add("authority", "-dname CN=authority -ext bc:c");
        made.add("valid", "-dname CN=valid -signer authority");
        made.add("expired", "-dname CN=expired -signer authority -startdate -10d");
        // Give this certificate the same name as the trusted authority. Otherwise, a client would not even present the
        // certificate.
        made.add("stranger", "-dname CN=authority");
        return made;
    }

    private void add(String alias, String options) throws Exception {
        List<String> command = new ArrayList<>(List.of(tool("keytool"), "-keystore", file.toString(), "-alias", alias));
        command.addAll(List.of(("-J-XX:TieredStopAtLevel=1 -genkeypair -keyalg EC -validity 2 -ext san=ip:127.0.0.1"
                        + " -storetype JKS -storepass " + PASSWORD + " -keypass " + PASSWORD + " " + options)
                .split(" ")));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        process.getOutputStream().close();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
    }

    static String tool(String name) {
        return Path.of(System.getProperty("java.home"), "bin", name).toString();
    }

    private KeyStore load() throws GeneralSecurityException, IOException {
        return KeyStore.getInstance(file.toFile(), PASSWORD.toCharArray());
    }

    /** Returns a key store that contains only the given aliases. The result is empty if none of the aliases exists. */
    private KeyStore only(String... aliases) throws GeneralSecurityException, IOException {
        KeyStore store = load();
        for (String other : Collections.list(store.aliases())) {
            if (!List.of(aliases).contains(other)) {
                store.deleteEntry(other);
            }
        }
        return store;
    }

    /**
     * Returns a TLS context that identifies itself with the key whose alias is {@code own}. The context trusts the
     * certificates with the aliases in {@code trusted}. If that list is empty, the context trusts the test's
     * certificate authority.
     */
    SSLContext context(String own, String... trusted) throws Exception {
        KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
        keys.init(only(own), PASSWORD.toCharArray());
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(trusted.length == 0 ? only("authority") : only(trusted));
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        return context;
    }

    /** Writes a certificate and its key to one file. */
    Path pem(String alias) throws Exception {
        KeyStore store = load();
        return Files.writeString(
                file.resolveSibling(alias + ".pem"),
                block("CERTIFICATE", store.getCertificate(alias).getEncoded())
                        + block(
                                "PRIVATE KEY",
                                store.getKey(alias, PASSWORD.toCharArray()).getEncoded()));
    }

    private static String block(String kind, byte[] bytes) {
        return "-----BEGIN " + kind + "-----\n" + Base64.getMimeEncoder().encodeToString(bytes) + "\n-----END " + kind
                + "-----\n";
    }
}
