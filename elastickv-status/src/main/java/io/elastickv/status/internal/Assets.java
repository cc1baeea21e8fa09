package io.elastickv.status.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/** Reads the files from which the status page and the report of the demos are assembled. */
public final class Assets {

    private Assets() {}

    /** Returns the style sheet of both pages. */
    public static String style() {
        return read(Assets.class, "style.css");
    }

    /** Returns the script that draws the heat map and the line charts of both pages. */
    public static String charts() {
        return read(Assets.class, "charts.js");
    }

    /**
     * Returns the text of a resource in the package of {@code owner}, with line endings normalized as a browser does.
     * The hashes in a Content-Security-Policy are computed from this text. Without the normalization, the hashes would
     * not match in a build from a Windows checkout.
     */
    public static String read(Class<?> owner, String name) {
        try (InputStream in = owner.getResourceAsStream(name)) {
            if (in == null) {
                throw new IllegalStateException("The resource " + name + " is missing next to " + owner.getName()
                        + ". Check that the application's packaging keeps the resources of its libraries.");
            }
            return new String(in.readAllBytes(), UTF_8).replace("\r\n", "\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
