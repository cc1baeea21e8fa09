package io.elastickv.embedded.internal.index;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** Finds the classes, fields and methods that a class file refers to (JVM specification, chapter 4). Immutable. */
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

    /** An entry of the constant pool, with either a text or up to two numbers. */
    private record Constant(int tag, String text, int first, int second) {}

    private static final Pattern CLASS_IN_SIGNATURE = Pattern.compile("L([\\p{javaJavaIdentifierPart}/]++)[;<]");
    private static final Constant UNUSED = new Constant(0, "", 0, 0);
    private static final int CLASS_TAG = 7;
    private static final int HANDLE_TAG = 15;
    private static final int NATIVE_FLAG = 0x100;

    /** The number of operand bytes for each opcode, in rows of 32. The three variable instructions have 0. */
    private static final String OPERAND_BYTES = "00000000000000001212211111000000"
            + "00000000000000000000001111100000"
            + "00000000000000000000000000000000"
            + "00000000000000000000000000000000"
            + "00002000000000000000000002222222"
            + "22222222210000000022222224421200"
            + "2200032244";

    private final byte[] file;
    private final List<Constant> constants = new ArrayList<>(List.of(UNUSED));
    private final int membersOffset;

    ClassCode(byte[] file) throws IOException {
        this.file = file;
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(file));
        in.skipNBytes(8);
        int count = in.readUnsignedShort();
        while (constants.size() < count) {
            int tag = in.readUnsignedByte();
            constants.add(
                    switch (tag) {
                        case 1 -> new Constant(tag, in.readUTF(), 0, 0);
                        case CLASS_TAG, 8, 16, 19, 20 -> new Constant(tag, "", in.readUnsignedShort(), 0);
                        case HANDLE_TAG -> new Constant(tag, "", in.readUnsignedByte(), in.readUnsignedShort());
                        case 3, 4, 5, 6, 9, 10, 11, 12, 17, 18 ->
                            new Constant(tag, "", in.readUnsignedShort(), in.readUnsignedShort());
                        default -> throw new IOException("a class file has an unknown kind of constant");
                    });
            if (tag == 5 || tag == 6) {
                in.skipNBytes(4);
                constants.add(UNUSED);
            }
        }
        this.membersOffset = file.length - in.available();
    }

    /** Returns the classes that the constant pool names. */
    Set<String> classes() {
        Set<String> names = new TreeSet<>();
        for (Constant constant : constants) {
            addClassesOf(constant.text, names);
            if (constant.tag == CLASS_TAG) {
                names.add(text(constant.first));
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
    Map<String, List<Reference>> methods() throws IOException {
        try {
            ByteBuffer in = ByteBuffer.wrap(file).position(membersOffset + 6);
            skip(in, 2 * in.getChar());
            for (int fields = in.getChar(); fields > 0; fields--) {
                attributes(skip(in, 6));
            }
            Map<String, List<Reference>> methods = new LinkedHashMap<>();
            Map<String, ByteBuffer> bodies = new LinkedHashMap<>();
            for (int left = in.getChar(); left > 0; left--) {
                boolean isNative = (in.getChar() & NATIVE_FLAG) != 0;
                String signature = text(in.getChar()) + text(in.getChar());
                ByteBuffer code = attributes(in).get("Code");
                if (code != null) {
                    bodies.put(signature, code.slice(8, code.getInt(4)));
                } else if (isNative) {
                    methods.put(signature, List.of(new Reference(Use.VIRTUAL, "java/lang/Runtime", "load", "()V")));
                }
            }
            List<List<Reference>> bootstraps =
                    bootstraps(attributes(in).getOrDefault("BootstrapMethods", ByteBuffer.allocate(2)));
            bodies.forEach((signature, body) -> methods.put(signature, referencesOf(body, bootstraps)));
            return methods;
        } catch (IndexOutOfBoundsException | IllegalArgumentException | BufferUnderflowException e) {
            throw new IOException("a class file is malformed", e);
        }
    }

    private Map<String, ByteBuffer> attributes(ByteBuffer in) {
        Map<String, ByteBuffer> attributes = new LinkedHashMap<>();
        for (int left = in.getChar(); left > 0; left--) {
            String name = text(in.getChar());
            int length = in.getInt();
            attributes.put(name, in.slice(in.position(), length));
            skip(in, length);
        }
        return attributes;
    }

    /** Returns the method handles of each bootstrap method, such as the body of a lambda. */
    private List<List<Reference>> bootstraps(ByteBuffer in) {
        List<List<Reference>> all = new ArrayList<>();
        for (int left = in.getChar(); left > 0; left--) {
            List<Constant> parts = new ArrayList<>(List.of(constants.get(in.getChar())));
            for (int arguments = in.getChar(); arguments > 0; arguments--) {
                parts.add(constants.get(in.getChar()));
            }
            all.add(parts.stream()
                    .filter(part -> part.tag == HANDLE_TAG)
                    .map(handle -> reference(Use.ofHandle(handle.first), handle.second))
                    .toList());
        }
        return all;
    }

    private List<Reference> referencesOf(ByteBuffer code, List<List<Reference>> bootstraps) {
        Set<Reference> found = new LinkedHashSet<>();
        while (code.hasRemaining()) {
            int opcode = Byte.toUnsignedInt(code.get());
            int operand = code.remaining() < 2 ? 0 : code.getChar(code.position());
            switch (opcode) {
                case 170 -> { // tableswitch
                    int low = skip(code, (-code.position() & 3) + 4).getInt();
                    skip(code, 4 * (code.getInt() - low + 1));
                }
                case 171 ->
                    skip(code, 8 * skip(code, (-code.position() & 3) + 4).getInt()); // lookupswitch
                case 178 -> found.add(reference(Use.GET_STATIC, operand));
                case 180 -> found.add(reference(Use.GET_FIELD, operand));
                case 182 -> found.add(reference(Use.VIRTUAL, operand));
                case 183 -> found.add(reference(Use.SPECIAL, operand));
                case 184 -> found.add(reference(Use.STATIC, operand));
                case 185 -> found.add(reference(Use.INTERFACE, operand));
                case 186 -> found.addAll(bootstraps.get(constants.get(operand).first)); // invokedynamic
                case 187 -> found.add(new Reference(Use.CONSTRUCT, text(constants.get(operand).first), "", ""));
                case 196 -> skip(code, operand >> 8 == 132 ? 5 : 3); // wide, where iinc has two operands
                default -> {}
            }
            skip(code, OPERAND_BYTES.charAt(opcode) - '0');
        }
        return List.copyOf(found);
    }

    private Reference reference(Use use, int index) {
        Constant member = constants.get(index);
        Constant nameAndType = constants.get(member.second);
        return new Reference(
                use, text(constants.get(member.first).first), text(nameAndType.first), text(nameAndType.second));
    }

    private String text(int index) {
        return constants.get(index).text;
    }

    private static ByteBuffer skip(ByteBuffer in, int bytes) {
        if (bytes < 0) {
            throw new IllegalArgumentException("a length is negative");
        }
        return in.position(in.position() + bytes);
    }
}
