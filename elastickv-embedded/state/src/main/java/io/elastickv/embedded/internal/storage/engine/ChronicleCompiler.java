package io.elastickv.embedded.internal.storage.engine;

import net.openhft.compiler.CachedCompiler;

/**
 * Replaces Chronicle's {@code CompilerUtils}, which fails to initialize unless the JVM has a Java compiler and opens
 * the compiler's internals. Chronicle Map accesses that class even if there is nothing to compile.
 *
 * <p>This class needs only the field {@link #CACHED_COMPILER}, because Chronicle Map reads nothing else from
 * {@code CompilerUtils}. {@link ChronicleClasses} defines a copy of this class under the name that Chronicle looks up.
 */
public final class ChronicleCompiler {

    /**
     * A compiler that is never asked to compile anything. Chronicle Map would generate only one class, and the
     * precompiled {@link ChronicleMutableState} replaces that class.
     */
    public static final CachedCompiler CACHED_COMPILER = new CachedCompiler(null, null);

    private ChronicleCompiler() {}
}
