package io.elastickv.embedded.internal.storage.engine;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodHandles;
import net.openhft.chronicle.core.Jvm;
import net.openhft.chronicle.core.internal.ClassUtil;
import net.openhft.chronicle.hash.VanillaGlobalMutableState;
import net.openhft.chronicle.hash.impl.util.Cleaner;
import net.openhft.compiler.CachedCompiler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets Chronicle Map run without a Java compiler and without JVM flags, by defining precompiled classes in Chronicle's
 * packages under the names that Chronicle looks up. The library's jar contains a relocated copy of Chronicle, so the
 * replacements do not affect an application that uses Chronicle itself (ADR 0115).
 *
 * <p>The replacement classes are compiled in this package, so that they also take effect in a build that packages no
 * jar. At run time, {@code ChronicleClasses} reads each class file and replaces the class name in the constant pool
 * (Java Virtual Machine Specification, section 4.4).
 */
final class ChronicleClasses {

    private static final Logger LOG = LoggerFactory.getLogger(ChronicleClasses.class);

    private static final int UTF8 = 1;
    private static final int LONG = 5;
    private static final int DOUBLE = 6;

    private ChronicleClasses() {}

    /**
     * Defines the replacement classes. If a definition fails, Chronicle uses its own class, which may make
     * {@link StorageKind#checkStart} fail. Must be called once, before the first Chronicle Map is created.
     */
    static void define() {
        define(
                ChronicleMutableState.class,
                VanillaGlobalMutableState.class,
                VanillaGlobalMutableState.class.getSimpleName() + "$$Native");
        define(ChronicleCompiler.class, CachedCompiler.class, "CompilerUtils");
        define(ChronicleAccess.class, ClassUtil.class, "ClassUtil$SetAccessibleHolder");
        define(ChronicleCleaner.class, Cleaner.class, "CleanerUtils");
        define(ChronicleBuffers.class, Jvm.class, "Jvm$MaxMemoryHolder");
        try {
            // This package has no other class than its description and the class that is replaced.
            String description = Jvm.class.getPackageName() + ".cleaner.package-info";
            define(ChronicleBuffers.class, Class.forName(description), "CleanerServiceLocator");
        } catch (ClassNotFoundException e) {
            LOG.debug("Chronicle will load its own cleaner for direct buffers", e);
        }
    }

    /** Defines a copy of {@code template} with the name {@code simpleName} in the package of {@code neighbour}. */
    private static void define(Class<?> template, Class<?> neighbour, String simpleName) {
        String name = neighbour.getPackageName().replace('.', '/') + '/' + simpleName;
        try (InputStream in = template.getResourceAsStream(template.getSimpleName() + ".class")) {
            if (in == null) {
                LOG.debug("the class file of {} was not found; Chronicle will compile its own class", template);
                return;
            }
            byte[] renamed = rename(in.readAllBytes(), template.getName().replace('.', '/'), name);
            MethodHandles.privateLookupIn(neighbour, MethodHandles.lookup()).defineClass(renamed);
        } catch (IOException | IllegalAccessException | LinkageError e) {
            LOG.debug("cannot define {}; Chronicle will compile or load its own class", name, e);
        }
    }

    private static byte[] rename(byte[] classFile, String from, String to) throws IOException {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(classFile));
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.writeLong(in.readLong()); // Copies the magic number and the minor and major version.
        int count = in.readUnsignedShort();
        out.writeShort(count);
        for (int i = 1; i < count; i++) {
            int tag = in.readUnsignedByte();
            out.writeByte(tag);
            if (tag == UTF8) {
                out.writeUTF(in.readUTF().replace(from, to));
                continue;
            }
            out.write(in.readNBytes(lengthOf(tag)));
            if (tag == LONG || tag == DOUBLE) {
                i++; // A long or double constant occupies two entries of the pool.
            }
        }
        in.transferTo(out);
        return bytes.toByteArray();
    }

    /** Returns the number of bytes that follow the given tag in a constant pool entry. */
    private static int lengthOf(int tag) throws IOException {
        return switch (tag) {
            case 7, 8, 16, 19, 20 -> 2; // class, string, method type, module, package
            case 15 -> 3; // method handle
            case 3, 4, 9, 10, 11, 12, 17, 18 -> 4; // int, float, references, name and type, dynamic
            case LONG, DOUBLE -> 8;
            default -> throw new IOException("unknown constant pool tag " + tag);
        };
    }
}
