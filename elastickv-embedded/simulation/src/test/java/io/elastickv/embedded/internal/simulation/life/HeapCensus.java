package io.elastickv.embedded.internal.simulation.life;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the heap that the nodes of a life occupy, by following all references from the nodes and from their timers.
 * The JVM's own figures would include the simulated disks and the histories of the checks.
 *
 * <p>The JDK's containers are read through their public methods, so their spare capacity is not counted. Static fields
 * and the stacks of threads are not followed.
 */
final class HeapCensus {
    private static final int HEADER_BYTES = 16;
    private static final int FIELD_BYTES = 8;
    private static final int ENTRY_BYTES = 32;

    private static final ClassValue<List<Field>> FIELDS = new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
            List<Field> fields = new ArrayList<>();
            for (Class<?> own = type; own != null && isOfNode(own); own = own.getSuperclass()) {
                for (Field field : own.getDeclaredFields()) {
                    if (!Modifier.isStatic(field.getModifiers())) {
                        field.setAccessible(true);
                        fields.add(field);
                    }
                }
            }
            return fields;
        }
    };

    private record Found(Object object, Field holder) {}

    private final Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    private final Deque<Found> open = new ArrayDeque<>();
    private final Map<Field, Long> bytes = new HashMap<>();

    private HeapCensus() {}

    /** Returns the bytes by the name of the field through which they were first reached. */
    static Map<String, Long> of(Life life) {
        HeapCensus census = new HeapCensus();
        life.instances.forEach(instance -> census.follow(instance.node));
        census.follow(life.threads.time);
        Map<String, Long> byName = new HashMap<>();
        census.bytes.forEach((field, bytes) ->
                byName.merge(field.getDeclaringClass().getName() + "." + field.getName(), bytes, Long::sum));
        // Of the simulation's own objects, only the busy threads of the pools belong to a node.
        byName.keySet().removeIf(name -> name.contains(".simulation.") && !name.endsWith(".SimulatedPool.busy"));
        // These few arrays are allocated according to the IDs of real threads, which differ between runs.
        byName.keySet().removeIf(name -> name.endsWith(".SlotCounters.otherReads"));
        return byName;
    }

    private static boolean isOfNode(Class<?> type) {
        return type.getName().startsWith("io.elastickv.")
                && !type.getPackageName().equals(Life.class.getPackageName());
    }

    private void follow(Object root) {
        seen.add(root);
        addFields(root);
        while (!open.isEmpty()) {
            Found found = open.remove();
            long own = HEADER_BYTES + addFields(found.object) + addContents(found.object, found.holder);
            bytes.merge(found.holder, own, Long::sum);
        }
    }

    private void add(@Nullable Object object, Field holder) {
        if (object != null && seen.add(object)) {
            open.add(new Found(object, holder));
        }
    }

    private long addFields(Object object) {
        List<Field> fields = FIELDS.get(object.getClass());
        for (Field field : fields) {
            try {
                add(field.getType().isPrimitive() ? null : field.get(object), field);
            } catch (IllegalAccessException e) {
                throw new IllegalStateException(e);
            }
        }
        return (long) FIELD_BYTES * fields.size();
    }

    private long addContents(Object object, Field holder) {
        if (object instanceof Object[] elements) {
            for (Object element : elements) {
                add(element, holder);
            }
            return 4L * elements.length;
        } else if (object.getClass().isArray()) {
            return (long) Array.getLength(object) * (object instanceof byte[] ? 1 : object instanceof long[] ? 8 : 4);
        } else if (object instanceof AtomicReferenceArray<?> elements) {
            for (int i = 0; i < elements.length(); i++) {
                add(elements.get(i), holder);
            }
            return 4L * elements.length();
        } else if (object instanceof Map<?, ?> map && !isView(object)) {
            map.forEach((key, value) -> {
                add(key, holder);
                add(value, holder);
            });
            return (long) ENTRY_BYTES * map.size();
        } else if (object instanceof Collection<?> elements && !isView(object)) {
            elements.forEach(element -> add(element, holder));
            return (long) ENTRY_BYTES * elements.size();
        } else if (object instanceof AtomicReference<?> reference) {
            add(reference.get(), holder);
        } else if (object instanceof Optional<?> optional) {
            add(optional.orElse(null), holder);
        } else if (object instanceof CompletableFuture<?> future) {
            add(future.isCompletedExceptionally() ? null : future.getNow(null), holder);
            return (long) ENTRY_BYTES * future.getNumberOfDependents();
        } else if (object instanceof String text) {
            return text.length();
        } else if (object instanceof ByteBuffer buffer) {
            return buffer.capacity();
        } else if (object instanceof BitSet bits) {
            return bits.size() / Byte.SIZE;
        }
        return 0;
    }

    /** The project's own collections have their contents in fields, or read them from the cluster. */
    private static boolean isView(Object collection) {
        Class<?> type = collection.getClass();
        return isOfNode(type) && !type.isAnonymousClass();
    }
}
