package io.elastickv.embedded.internal.storage.engine;

import net.openhft.compiler.CachedCompiler;

/**
 * Stands in for Chronicle's {@code CompilerUtils} in a JVM without a Java compiler, as most container images have it.
 * That class cannot be initialised there, and Chronicle Map touches it even though it has nothing to compile: all that
 * it asks for is this field. {@link ChronicleClasses} defines it under the name that Chronicle looks for.
 */
public final class ChronicleCompiler {

    /** Never compiles anything: the one class that would have to be is {@link ChronicleMutableState}. */
    public static final CachedCompiler CACHED_COMPILER = new CachedCompiler(null, null);

    private ChronicleCompiler() {}
}
