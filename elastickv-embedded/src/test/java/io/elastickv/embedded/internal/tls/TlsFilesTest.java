package io.elastickv.embedded.internal.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.elastickv.embedded.ExternalPrograms;
import io.elastickv.embedded.Tls;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class TlsFilesTest {
    private static final Duration DAY = Duration.ofDays(1);

    @TempDir
    Path directory;

    private TestAuthority authority;
    private Path key;
    private Path certificate;

    @BeforeEach
    void issue() throws Exception {
        authority = new TestAuthority("ours");
        authority.issue(directory, "n", "localhost", DAY);
        TestAuthority.trust(directory, authority);
        key = directory.resolve("tls.key");
        certificate = directory.resolve("tls.crt");
    }

    private void openssl(String arguments) throws Exception {
        ExternalPrograms.assumeInstalled("openssl");
        Process process = new ProcessBuilder(("openssl " + arguments).split(" "))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
    }

    private void assertUsable() {
        assertThatCode(() -> TestAuthority.tls(directory)).doesNotThrowAnyException();
    }

    private void assertRefused(String... words) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> TestAuthority.tls(directory))
                .withMessageContainingAll(words);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"genrsa -traditional", "genrsa", "ecparam -genkey -name prime256v1", "genpkey -algorithm ed25519"
            })
    void keysAreReadAsOpenSslWritesThem(String command) throws Exception {
        openssl(command + " -out tls.key");
        openssl("req -x509 -text -key tls.key -subj /CN=n -out tls.crt");
        assertUsable();
    }

    @ParameterizedTest
    @ValueSource(strings = {"root middle leaf", "root leaf middle", "middle leaf", "leaf root middle"})
    void aChainMayBeInAnyOrder(String order) throws Exception {
        String newKey = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes ";
        openssl("req -x509 -newkey rsa:2048 -nodes -subj /CN=root -keyout root.key -out root");
        openssl(newKey + "-subj /CN=middle -CA root -CAkey root.key -keyout middle.key -out middle");
        openssl(newKey + "-subj /CN=leaf -CA middle -CAkey middle.key -keyout tls.key -out leaf");
        StringBuilder chain = new StringBuilder();
        for (String name : order.split(" ")) {
            chain.append(Files.readString(directory.resolve(name)));
        }
        Files.writeString(certificate, chain);
        SSLContext context =
                Tls.pem(certificate, key, directory.resolve("root")).get();

        TlsSession client = new TlsSession(context, true);
        TlsSession server = new TlsSession(context, false);
        try (ServerSocket port = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Socket connected = new Socket(port.getInetAddress(), port.getLocalPort());
                Socket accepted = port.accept()) {
            FutureTask<TlsSession> serving = new FutureTask<>(() -> handshake(server, accepted));
            new Thread(serving).start();
            handshake(client, connected);
            serving.get();
        }
        assertThat(client.peerCertificate().getSubjectX500Principal()).hasToString("CN=leaf");
        assertThat(server.peerCertificate().getSubjectX500Principal()).hasToString("CN=leaf");
    }

    private static TlsSession handshake(TlsSession session, Socket socket) throws IOException {
        socket.setSoTimeout(30_000);
        new TlsStreams(session, socket.getInputStream(), socket.getOutputStream()).handshake();
        return session;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "${CLUSTER_SECRET}",
                "${S}",
                " ${app.cluster-secret}\n",
                "${CLUSTER_SECRET:${OTHER}}",
                "${vault://cluster/secret}",
                "prefix-of-the-secret-${SUFFIX}",
                "${CLUSTER_SHARED_SECRET",
                "${{ secrets.CLUSTER }}",
                "#{environment['SECRET']}",
                "$(CLUSTER_SECRET)",
                "$(openssl rand -base64 32)",
                "Pa$$w0rd!-${SUFFIX}",
                "prefix-of-the-secret-${X}",
                "{{ .Values.secret | quote }}",
                "$CLUSTER_SHARED_SECRET",
                "%CLUSTER_SHARED_SECRET%",
                "@cluster.shared-secret@"
            })
    void anUnresolvedPlaceholderIsNotASecret(String text) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Tls.sharedSecret(text))
                .withMessageContaining("unresolved placeholder")
                .withMessageNotContaining(text.strip());
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Tls.sharedSecret("0123456789abcdef", text))
                .withMessageContaining("unresolved placeholder");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "$uper-secret-password",
                "x7${9!k%Q}p@L#{2)(w$",
                "%k3Jq9ZpL2mX8vB4n%",
                "$2a$10$N9qo8uLOickgx2ZM",
                "x7!k%Q${f3}p@L^2)(w*",
                "9$(Zq)k&Q;p#{a/7~}w<"
            })
    void aSecretMayContainSpecialCharacters(String secret) {
        assertThat(Tls.sharedSecret(secret).get()).isNotNull();
    }

    @Test
    void aKeyStoreNeedsItsPassword() throws Exception {
        openssl("pkcs12 -export -in tls.crt -inkey tls.key -passout pass:right -out n.p12");
        Path store = directory.resolve("n.p12");
        assertThat(Tls.keyStore(store, "right").get()).isNotNull();
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Tls.keyStore(store, "wrong"))
                .withMessageContainingAll("n.p12", "password");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Tls.keyStore(store, "${STORE_PASSWORD}"))
                .withMessageContainingAll("n.p12", "unresolved placeholder");
    }

    @Test
    void oneFileWithAllInItIsReadAsEditorsSaveIt() throws IOException {
        String all = "\uFEFF" + (Files.readString(key) + Files.readString(certificate)).replace("\n", "\r\n  ");
        Files.writeString(key, all);
        Files.writeString(certificate, all, StandardCharsets.UTF_16LE);
        assertUsable();
    }

    @Test
    void whatIsWrongWithAKeyIsSaid() throws Exception {
        openssl("ecparam -genkey -name prime256v1 -out tls.key");
        assertRefused("tls.key", "does not have the key of the certificate");
        openssl("genpkey -algorithm ed25519 -aes128 -pass pass:secret -out tls.key");
        assertRefused("tls.key", "encrypted");
        Files.delete(key);
        assertRefused("tls.key", "is missing");
    }

    @Test
    void damagedFilesAreRefusedByName() throws IOException {
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < 200; i++) {
            Path file = random.nextBoolean() ? key : certificate;
            String whole = Files.readString(file);
            int at = random.nextInt(whole.length() - 12);
            Files.writeString(file, whole.substring(0, at) + whole.substring(at + 12));
            assertRefused(file.toString());
            Files.writeString(file, whole);
        }
    }

    @Test
    void aHalfDoneRotationKeepsTheFormerContext() throws Exception {
        AtomicLong nanos = new AtomicLong();
        ReloadingContext contexts = new ReloadingContext(
                List.of(certificate, key),
                () -> PemFiles.context(certificate, key, certificate),
                () -> nanos.addAndGet(DAY.toNanos()));
        SSLContext first = contexts.get();
        Path next = directory.resolve("next");
        authority.issue(next, "n", "localhost", DAY);
        Files.write(certificate, Files.readAllBytes(next.resolve("tls.crt")));
        assertThat(contexts.get()).isSameAs(first);
        Files.write(key, Files.readAllBytes(next.resolve("tls.key")));
        assertThat(contexts.get()).isNotSameAs(first).isSameAs(contexts.get());
    }

    /** Nodes of all versions must derive the same key from a secret. */
    @Test
    void theKeyOfASecretStays() throws GeneralSecurityException {
        assertThat(HexFormat.of()
                        .formatHex(SharedSecret.keys("0123456789abcdef")
                                .getPublic()
                                .getEncoded()))
                .endsWith("3565e0fb7a0d418938ca245af23a1f4cd2ec7b8fb30aa567f7544bc34f409a04");
    }
}
