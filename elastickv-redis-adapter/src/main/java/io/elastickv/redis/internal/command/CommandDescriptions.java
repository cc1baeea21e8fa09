package io.elastickv.redis.internal.command;

import io.elastickv.redis.internal.acl.Vocabulary;
import io.elastickv.redis.internal.command.syntax.KeySpec;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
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
        List<Reply> subcommands = new ArrayList<>();
        spec.subcommands().forEach(sub -> subcommands.add(info(sub)));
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
        List<Reply> keySpecs = new ArrayList<>();
        keys.forEach(part -> keySpecs.add(keySpec(part)));
        return Reply.array(
                Reply.bulk(spec.fullName()),
                Reply.integer(spec.arity()),
                words(flags),
                Reply.integer(first),
                Reply.integer(last),
                Reply.integer(step),
                words(categories(spec)),
                strings(spec.documentation().tips),
                new Reply.Group(keySpecs),
                new Reply.Group(subcommands));
    }

    private static Reply words(Iterable<String> words) {
        List<Reply> items = new ArrayList<>();
        words.forEach(word -> items.add(Reply.simple(word)));
        return new Reply.Group(items);
    }

    private static Reply strings(List<String> texts) {
        List<Reply> items = new ArrayList<>();
        texts.forEach(text -> items.add(Reply.bulk(text)));
        return new Reply.Group(items);
    }

    private static Reply keySpec(KeySpec part) {
        List<Reply> items = new ArrayList<>();
        if (!part.notes().isEmpty()) {
            add(items, "notes", Reply.bulk(part.notes()));
        }
        add(items, "flags", words(List.of(part.flags().split(" "))));
        items.add(Reply.bulk("begin_search"));
        items.add(
                part.keyword().isEmpty()
                        ? search("index", "index", part.first())
                        : search("keyword", "keyword", part.keyword(), "startfrom", part.first()));
        items.add(Reply.bulk("find_keys"));
        items.add(
                part.counted()
                        ? search("keynum", "keynumidx", 0, "firstkey", 1, "keystep", 1)
                        : search("range", "lastkey", part.last(), "keystep", part.step(), "limit", part.limit()));
        return new Reply.Dictionary(items);
    }

    private static Reply search(String type, Object... namesAndValues) {
        return Reply.map("type", type, "spec", Reply.map(namesAndValues));
    }

    public static Reply keyFlags(KeySpec part, byte[][] arguments) {
        return words(List.of(part.flagsFor(arguments).split(" ")));
    }

    public static Reply docs(CommandSpec spec) {
        List<Reply> items = new ArrayList<>();
        add(items, "summary", Reply.bulk(spec.documentation().summary));
        add(items, "since", Reply.bulk(spec.documentation().since));
        add(items, "group", Reply.bulk(spec.group()));
        add(items, "complexity", Reply.bulk(spec.documentation().complexity));
        if (!spec.documentation().syntax.isEmpty()) {
            add(
                    items,
                    "arguments",
                    Syntax.arguments(spec.documentation().syntax, !spec.keys().isEmpty()));
        }
        if (spec.isContainer()) {
            List<Reply> subcommands = new ArrayList<>();
            for (CommandSpec sub : spec.subcommands()) {
                add(subcommands, sub.fullName(), docs(sub));
            }
            add(items, "subcommands", new Reply.Dictionary(subcommands));
        }
        return new Reply.Dictionary(items);
    }

    /** Appends one entry to the items of a dictionary. */
    static void add(List<Reply> items, String name, Reply value) {
        items.add(Reply.bulk(name));
        items.add(value);
    }
}
