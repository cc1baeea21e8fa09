package io.elastickv.embedded.internal.index;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.Handle;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/**
 * Finds the classes, fields and methods that a class file refers to. The methods throw a {@link RuntimeException} if
 * ASM cannot read the file, for example because the file is for a newer release of Java.
 */
final class ClassCode {

    /** How code uses a member. The order of the constants is that of the kinds of method handles. */
    enum Use {
        GET_FIELD,
        GET_STATIC,
        PUT_FIELD,
        PUT_STATIC,
        VIRTUAL,
        STATIC,
        SPECIAL,
        CONSTRUCT,
        INTERFACE;

        private static final List<Use> ALL = List.of(values());

        static Use ofHandle(int kind) {
            return ALL.get(kind - 1);
        }
    }

    /** A use of a field or method. The owner has the form {@code java/lang/String}. */
    record Reference(Use use, String owner, String name, String descriptor) {
        String signature() {
            return name + descriptor;
        }
    }

    private static final Pattern CLASS_IN_SIGNATURE = Pattern.compile("L([\\p{javaJavaIdentifierPart}/]++)[;<]");
    private static final int TEXT_TAG = 1;
    private static final int CLASS_TAG = 7;

    private ClassCode() {}

    /**
     * Returns the classes that the constant pool names. The result must stay the same as in release 0.5.0, because the
     * versions of indexes depend on it.
     */
    static Set<String> classesOf(byte[] file) throws IOException {
        ClassReader reader = new ClassReader(file);
        char[] buffer = new char[reader.getMaxStringLength()];
        Set<String> names = new TreeSet<>();
        for (int item = 1; item < reader.getItemCount(); item++) {
            int offset = reader.getItem(item); // The item after a long or a double has no offset.
            int tag = offset == 0 ? 0 : reader.readByte(offset - 1);
            if (tag == CLASS_TAG) {
                names.add(reader.readUTF8(offset, buffer));
            } else if (tag == TEXT_TAG) {
                addClassesOf(
                        new DataInputStream(new ByteArrayInputStream(file, offset, file.length - offset)).readUTF(),
                        names);
            }
        }
        return names;
    }

    static void addClassesOf(String signature, Set<String> names) {
        CLASS_IN_SIGNATURE.matcher(signature).results().forEach(found -> names.add(found.group(1)));
    }

    /**
     * Returns the references of each method that is not abstract, by name and descriptor. A native method refers to
     * {@code Runtime.load}, because its code comes from a library.
     */
    static Map<String, List<Reference>> methodsOf(byte[] file) {
        Map<String, List<Reference>> methods = new LinkedHashMap<>();
        ClassVisitor visitor = new ClassVisitor(Opcodes.ASM9) {
            @Override
            public MethodVisitor visitMethod(
                    int access, String name, String descriptor, @Nullable String generic, String @Nullable [] thrown) {
                Body body = new Body();
                if ((access & Opcodes.ACC_NATIVE) != 0) {
                    body.found.add(new Reference(Use.VIRTUAL, "java/lang/Runtime", "load", "()V"));
                }
                if ((access & Opcodes.ACC_ABSTRACT) == 0) {
                    methods.put(name + descriptor, body.found);
                }
                return body;
            }
        };
        new ClassReader(file).accept(visitor, ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
        return methods;
    }

    private static final class Body extends MethodVisitor {
        final List<Reference> found = new ArrayList<>();

        Body() {
            super(Opcodes.ASM9);
        }

        @Override
        public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
            if (opcode == Opcodes.GETFIELD || opcode == Opcodes.GETSTATIC) {
                Use use = opcode == Opcodes.GETFIELD ? Use.GET_FIELD : Use.GET_STATIC;
                found.add(new Reference(use, owner, name, descriptor));
            }
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
            Use use = switch (opcode) {
                case Opcodes.INVOKEVIRTUAL -> Use.VIRTUAL;
                case Opcodes.INVOKESPECIAL -> Use.SPECIAL;
                case Opcodes.INVOKESTATIC -> Use.STATIC;
                default -> Use.INTERFACE;
            };
            found.add(new Reference(use, owner, name, descriptor));
        }

        @Override
        public void visitTypeInsn(int opcode, String type) {
            if (opcode == Opcodes.NEW) {
                found.add(new Reference(Use.CONSTRUCT, type, "", ""));
            }
        }

        /** Adds the bootstrap method and the methods that it receives, such as the body of a lambda. */
        @Override
        public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... arguments) {
            add(bootstrap);
            for (Object argument : arguments) {
                if (argument instanceof Handle handle) {
                    add(handle);
                }
            }
        }

        private void add(Handle handle) {
            found.add(new Reference(
                    Use.ofHandle(handle.getTag()), handle.getOwner(), handle.getName(), handle.getDesc()));
        }
    }
}
