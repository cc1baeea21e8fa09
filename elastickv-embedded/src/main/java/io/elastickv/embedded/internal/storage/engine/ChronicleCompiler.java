package io.elastickv.embedded.internal.storage.engine;

import net.openhft.compiler.CachedCompiler;

/**
 * Replaces Chronicle's {@code CompilerUtils} in a JVM that has no Java compiler, which is common in container images.
 * {@code CompilerUtils} fails to initialize in such a JVM, but Chronicle Map accesses that class even if there is
 * nothing to compile. Chronicle Map reads only the field {@link #CACHED_COMPILER}. {@link ChronicleClasses} defines a
 * copy of this class under the name that Chronicle looks up.
 */
public final class ChronicleCompiler {

    /**
     * A compiler that is never asked to compile. The only class that Chronicle Map would generate is replaced by
     * {@link ChronicleMutableState}.
     */
    public static final CachedCompiler CACHED_COMPILER = new CachedCompiler(null, null);

    private ChronicleCompiler() {}
}
