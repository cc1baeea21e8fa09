package io.elastickv.embedded.internal.lifecycle.membership;

import io.elastickv.embedded.internal.replicas.directory.Hello;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Explains which initial member has the wrong settings. The most common settings are assumed to be correct. */
final class Disagreement {

    private record Setting(String name, Function<Hello, Object> value, String rule) {}

    private static final List<Setting> SETTINGS = List.of(
            new Setting("seeds", Hello::seeds, "all initial members need the same list"),
            new Setting("shards", Hello::shards, "all initial members need the same number"),
            new Setting("replicationFactor", Hello::replicationFactor, "all initial members need the same number"));

    private Disagreement() {}

    /**
     * Checks whether the initial members agree.
     *
     * @param answers the hellos received so far, by seed address
     * @return a description of the conflict and its remedy, or null if the members agree
     */
    static @Nullable String among(Map<String, Hello> answers) {
        for (Map.Entry<String, Hello> answer : answers.entrySet()) {
            String address = answer.getValue().address().toString();
            if (!address.equals(answer.getKey())) {
                return "seed " + answer.getKey() + " reports its address as " + address
                        + ". Use that address in the seeds";
            }
        }
        for (List<Hello> same : grouped(answers, Hello::name)) {
            if (same.size() > 1) {
                return "the nodes at " + joined(same, hello -> hello.address().toString()) + " are all named "
                        + same.get(0).name() + ". Give each node a unique name, and restart the renamed nodes";
            }
        }
        for (Setting setting : SETTINGS) {
            List<List<Hello>> groups = grouped(answers, setting.value);
            if (groups.size() > 1) {
                return described(setting, groups);
            }
        }
        return null;
    }

    /** Groups the hellos by the given value, with the largest group first. */
    private static List<List<Hello>> grouped(Map<String, Hello> answers, Function<Hello, Object> value) {
        Map<Object, List<Hello>> groups = new LinkedHashMap<>();
        answers.values()
                .forEach(hello -> groups.computeIfAbsent(value.apply(hello), any -> new ArrayList<>())
                        .add(hello));
        return groups.values().stream()
                .sorted(Comparator.comparingInt((List<Hello> group) -> -group.size()))
                .toList();
    }

    private static String described(Setting setting, List<List<Hello>> groups) {
        String values = groups.stream()
                .map(group -> joined(group, hello -> hello.name() + " at " + hello.address()) + " with " + setting.name
                        + " = " + setting.value.apply(group.get(0)))
                .collect(Collectors.joining(", "));
        boolean clear = groups.get(0).size() > groups.get(1).size();
        String wrong = clear
                ? joined(groups.stream().skip(1).flatMap(List::stream).toList(), Hello::name)
                : "the misconfigured node";
        return "the initial members were started with different settings: " + values + ", but " + setting.rule
                + ". Correct " + wrong + " and start it again";
    }

    private static String joined(List<Hello> hellos, Function<Hello, String> text) {
        return hellos.stream().map(text).collect(Collectors.joining(" and "));
    }
}
