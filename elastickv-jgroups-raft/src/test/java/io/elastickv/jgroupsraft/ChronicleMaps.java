package io.elastickv.jgroupsraft;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.internal.node.NodeInspection;
import io.elastickv.embedded.internal.replicas.replica.LocalShard;
import io.elastickv.embedded.internal.storage.ShardStore;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReferenceArray;

/** Reads a node's Chronicle Maps directly. The store does not expose the maps, so they are found by reflection. */
final class ChronicleMaps {

    private final Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());
    private final List<Map<?, ?>> found = new ArrayList<>();

    private ChronicleMaps() {}

    /** Returns what the node's Chronicle Maps store for the key. Each stored value starts with a header. */
    static List<byte[]> get(ElastickvNode node, byte[] key) {
        LocalShard shard = NodeInspection.shards(node).get(0);
        // Only the event loop may access the maps without the store's locks.
        return CompletableFuture.supplyAsync(
                        () -> {
                            ChronicleMaps maps = new ChronicleMaps();
                            maps.visitFields(shard.stateMachine().store());
                            return maps.found.stream()
                                    .map(map -> (byte[]) map.get(key))
                                    .filter(Objects::nonNull)
                                    .toList();
                        },
                        shard.loop())
                .join();
    }

    private void visit(Object object) {
        if (object == null || !visited.add(object)) {
            return;
        }
        // The class's package differs between the library's jar and a build that packages no jar.
        if (object instanceof Map<?, ?> map && map.getClass().getSimpleName().equals("VanillaChronicleMap")) {
            found.add(map);
        } else if (object instanceof Collection<?> elements) {
            elements.forEach(this::visit);
        } else if (object instanceof AtomicReferenceArray<?> elements) {
            for (int i = 0; i < elements.length(); i++) {
                visit(elements.get(i));
            }
        } else if (object.getClass().getPackageName().startsWith(ShardStore.class.getPackageName())) {
            visitFields(object);
        }
    }

    private void visitFields(Object object) {
        for (Field field : object.getClass().getDeclaredFields()) {
            if (!field.getType().isPrimitive() && !Modifier.isStatic(field.getModifiers())) {
                field.setAccessible(true);
                try {
                    visit(field.get(object));
                } catch (IllegalAccessException e) {
                    throw new IllegalStateException(e);
                }
            }
        }
    }
}
