package io.elastickv.embedded.internal.tls;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supplies a TLS context, and reloads the context when its files change. While the files are unusable, the last valid
 * context stays in use. Thread-safe.
 *
 * <p>This class detects changes by comparing the files' contents, not their modification times. A mounted Kubernetes
 * Secret is replaced through symbolic links and may keep its modification time.
 */
public final class ReloadingContext implements Supplier<SSLContext> {
    /** Creates a context from the files. */
    public interface Loader {
        SSLContext load() throws GeneralSecurityException, IOException;
    }

    private static final Logger LOG = LoggerFactory.getLogger(ReloadingContext.class);
    private static final long INTERVAL_NANOS = 1_000_000_000L;
    private static final int MAX_FILE_BYTES = 4 << 20;

    private final List<Path> files;
    private final Loader loader;
    private final LongSupplier nanos;
    private SSLContext context;
    private byte[] loadedDigest;
    private long checkedNanos;
    private @Nullable String problem;

    /**
     * Loads the initial context.
     *
     * @throws IllegalArgumentException if the files are missing or invalid
     */
    public ReloadingContext(List<Path> files, Loader loader, LongSupplier nanos) {
        this.files = files;
        this.loader = loader;
        this.nanos = nanos;
        this.checkedNanos = nanos.getAsLong();
        try {
            this.loadedDigest = digest(files);
            this.context = loader.load();
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalArgumentException("tls: " + e.getMessage(), e);
        }
    }

    @Override
    public synchronized SSLContext get() {
        if (nanos.getAsLong() - checkedNanos >= INTERVAL_NANOS) {
            checkedNanos = nanos.getAsLong();
            reload();
        }
        return context;
    }

    private void reload() {
        try {
            byte[] digest = digest(files);
            if (!Arrays.equals(digest, loadedDigest)) {
                context = loader.load();
                loadedDigest = digest;
                LOG.info("Reloaded the TLS files {} for new connections", files);
            }
            problem = null;
        } catch (GeneralSecurityException | IOException | RuntimeException e) {
            if (!e.toString().equals(problem)) {
                problem = e.toString();
                LOG.warn(
                        "The changed TLS files are unusable, so the previous certificates stay in use: {}",
                        e.getMessage());
            }
        }
    }

    private static byte[] digest(List<Path> files) throws GeneralSecurityException, IOException {
        MessageDigest digest = MessageDigest.getInstance("SHA-256");
        for (Path file : files) {
            if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
                throw new IOException(file.toAbsolutePath() + " is missing or is not a readable file");
            }
            if (Files.size(file) > MAX_FILE_BYTES) {
                throw new IOException(file + " is larger than 4 MiB, which is too large for a key or certificate");
            }
            digest.update(Files.readAllBytes(file));
        }
        return digest.digest();
    }
}
