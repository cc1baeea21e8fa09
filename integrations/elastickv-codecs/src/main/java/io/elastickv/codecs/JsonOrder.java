package io.elastickv.codecs;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * Sorts sets and maps for both Jackson versions, so that equal objects have equal JSON.
 *
 * <p>An instance caches the JSON text of set elements while one value is being serialized. Sorting a set means
 * serializing each element twice: once to get the text to sort by, and once for the output. Without the cache, each
 * level of nested sets would double the work.
 */
final class JsonOrder {
    /** Returns the JSON text by which an element or a key is sorted. */
    interface Text<E extends Exception> {
        String of(Object value) throws E;
    }

    private final IdentityHashMap<@Nullable Object, IdentityHashMap<Object, String>> textsByProperty =
            new IdentityHashMap<>();

    /** Returns the elements of the set that is the value of a property, sorted by their JSON. */
    <E extends Exception> List<Object> sorted(Set<?> set, @Nullable Object property, Text<E> text) throws E {
        List<Object> elements = new ArrayList<>(set);
        if (elements.size() > 1) {
            var texts = textsByProperty.computeIfAbsent(property, any -> new IdentityHashMap<>());
            for (Object element : elements) {
                if (!texts.containsKey(element)) {
                    texts.put(element, text.of(element));
                }
            }
            elements.sort(Comparator.comparing(element -> texts.getOrDefault(element, "")));
        }
        return elements;
    }

    /** Returns whether Jackson can attempt to sort the map by itself. */
    static boolean hasNaturalOrder(Map<?, ?> map) {
        return map instanceof SortedMap
                || map.keySet().stream().allMatch(key -> key == null || key instanceof Comparable);
    }

    /** Returns a copy of the map that is sorted by the JSON names of the keys. */
    static <E extends Exception> Map<?, ?> sortedByName(Map<?, ?> map, Text<E> name) throws E {
        List<Map.Entry<String, Map.Entry<?, ?>>> named = new ArrayList<>();
        for (Map.Entry<?, ?> entry : map.entrySet()) {
            named.add(Map.entry(entry.getKey() == null ? "" : name.of(entry.getKey()), entry));
        }
        named.sort(Map.Entry.comparingByKey());
        Map<Object, Object> sorted = new LinkedHashMap<>();
        named.forEach(
                entry -> sorted.put(entry.getValue().getKey(), entry.getValue().getValue()));
        return sorted;
    }
}
