package io.elastickv.embedded.internal.storage.engine;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.AccessibleObject;

/**
 * Replaces Chronicle's {@code ClassUtil.SetAccessibleHolder}, which bypasses the access checks of the JDK and needs a
 * JVM flag to do so. With this class, Chronicle can use the private members of its own classes, and the internals of
 * the JDK stay closed. {@link ChronicleClasses} defines a copy of this class under the name that Chronicle looks up.
 */
final class ChronicleAccess {

    /** Chronicle reads this field by name. */
    static final MethodHandle setAccessible0_Method = findSetAccessible();

    private ChronicleAccess() {}

    private static MethodHandle findSetAccessible() {
        MethodType type = MethodType.methodType(boolean.class, AccessibleObject.class, boolean.class);
        try {
            return MethodHandles.lookup().findStatic(ChronicleAccess.class, "setAccessible", type);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns {@code flag} even if the member stays inaccessible, because Chronicle asserts that result. */
    static boolean setAccessible(AccessibleObject member, boolean flag) {
        member.trySetAccessible();
        return flag;
    }
}
