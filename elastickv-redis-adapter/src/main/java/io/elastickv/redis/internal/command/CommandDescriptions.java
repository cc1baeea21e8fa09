package io.elastickv.redis.internal.command;

import io.elastickv.redis.internal.acl.Vocabulary;
import io.elastickv.redis.internal.command.syntax.KeySpec;
import io.elastickv.redis.internal.resp.MapReply;
import io.elastickv.redis.internal.resp.Reply;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Builds the command descriptions that {@code COMMAND INFO} and {@code COMMAND DOCS} return. */
public final class CommandDescriptions {

    private CommandDescriptions() {}

    /** Returns a command's ACL categories, including the categories that its flags imply. */
    public static Set<String> categories(CommandSpec spec) {
        Set<String> named = new LinkedHashSet<>(spec.categories());
        if (spec.flags().contains("admin")) {
            named.add("admin");
            named.add("dangerous");
        }
        if (spec.flags().contains("blocking")) {
            named.add("blocking");
        }
        if (spec.flags().contains("pubsub")) {
            named.add("pubsub");
        }
        named.add(spec.flags().contains("fast") ? "fast" : "slow");
        Set<String> ordered = new LinkedHashSet<>();
        for (String category : Vocabulary.CATEGORIES) {
            if (named.contains(category)) {
                ordered.add("@" + category);
            }
        }
        return ordered;
    }

    public static Reply info(CommandSpec spec) {

        List<KeySpec> keys = spec.keys();
        int first = 0;
        int last = 0;
        int step = 0;
        List<KeySpec> fixed = keys.stream().filter(part -> !part.movable()).toList();
        Set<String> flags = new LinkedHashSet<>(spec.flags());
        flags.remove("may_replicate"); // Redis does not report this flag.
        if (fixed.size() < keys.size()) {
            flags.add("movablekeys");
        }
        if (!fixed.isEmpty()) {
            KeySpec end = fixed.get(fixed.size() - 1);
            first = fixed.get(0).first();
            last = end.last() < 0 ? end.last() : end.first() + end.last();
            step = end.step();
        }

        return Reply.array(
                Reply.bulk(spec.fullName()),
                Reply.integer(spec.arity()),
                words(flags),
                Reply.integer(first),
                Reply.integer(last),
                Reply.integer(step),
                words(categories(spec)),
                new Reply.Group(
                        spec.documentation().tips.stream().map(Reply::bulk).toList()),
                new Reply.Group(keys.stream().map(CommandDescriptions::keySpec).toList()),
                new Reply.Group(spec.subcommands().stream()
                        .map(CommandDescriptions::info)
                        .toList()));
    }

    private static Reply words(Collection<String> words) {
        return new Reply.Group(words.stream().map(Reply::simple).toList());
    }

    private static Reply keySpec(KeySpec part) {
        MapReply items = new MapReply();
        if (!part.notes().isEmpty()) {
            items.add("notes", part.notes());
        }
        items.add("flags", words(List.of(part.flags().split(" "))));
        items.add(
                "begin_search",
                part.keyword().isEmpty()
                        ? search("index", "index", part.first())
                        : search("keyword", "keyword", part.keyword(), "startfrom", part.first()));
        items.add(
                "find_keys",
                part.counted()
                        ? search("keynum", "keynumidx", 0, "firstkey", 1, "keystep", 1)
                        : search("range", "lastkey", part.last(), "keystep", part.step(), "limit", part.limit()));
        return items.toReply();
    }

    private static Reply search(String type, Object... namesAndValues) {
        return Reply.map("type", type, "spec", Reply.map(namesAndValues));
    }

    public static Reply keyFlags(KeySpec part, byte[][] arguments) {
        return words(List.of(part.flagsFor(arguments).split(" ")));
    }

    private static Reply docs(CommandSpec spec) {
        MapReply items = new MapReply();
        items.add("summary", spec.documentation().summary);
        items.add("since", spec.documentation().since);
        items.add("group", spec.group());
        items.add("complexity", spec.documentation().complexity);
        if (!spec.documentation().syntax.isEmpty()) {
            items.add(
                    "arguments",
                    Syntax.arguments(spec.documentation().syntax, !spec.keys().isEmpty()));
        }
        if (spec.isContainer()) {
            items.add("subcommands", docs(spec.subcommands()));
        }
        return items.toReply();
    }

    /** Returns the reply of {@code COMMAND DOCS} for the given commands. */
    public static Reply docs(Collection<CommandSpec> specs) {
        MapReply byName = new MapReply();
        specs.forEach(spec -> byName.add(spec.fullName(), docs(spec)));
        return byName.toReply();
    }
}
