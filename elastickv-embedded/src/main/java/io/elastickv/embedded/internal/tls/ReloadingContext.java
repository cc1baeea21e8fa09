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
 * A context that follows its files. It compares their contents, since a mounted secret is replaced by way of links and
 * may keep its time. While they cannot be used the last good context stays. Thread-safe.
 */
public final class ReloadingContext implements Supplier<SSLContext> {
    /** Makes a context of the files. */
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

    /** @throws IllegalArgumentException if the files cannot be used now */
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
                LOG.info("new connections use the changed TLS files {}", files);
            }
            problem = null;
        } catch (GeneralSecurityException | IOException | RuntimeException e) {
            if (!e.toString().equals(problem)) {
                problem = e.toString();
                LOG.warn("the TLS files have changed and cannot be used, so the former ones stay: {}", e.getMessage());
            }
        }
    }

    private static byte[] digest(List<Path> files) throws GeneralSecurityException, IOException {
        MessageDigest digest = MessageDigest.getInstance("SHA-256");
        for (Path file : files) {
            if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
                throw new IOException(file.toAbsolutePath() + " is missing, or no file that this process may read");
            }
            if (Files.size(file) > MAX_FILE_BYTES) {
                throw new IOException(file + " has more than 4 MiB: it is no key or certificate");
            }
            digest.update(Files.readAllBytes(file));
        }
        return digest.digest();
    }
}
