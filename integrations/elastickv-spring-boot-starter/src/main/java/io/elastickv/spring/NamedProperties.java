package io.elastickv.spring;

import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PlaceholdersResolver;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * The properties {@code PREFIX.NAME.SETTING} of individual maps or caches. Thread-safe.
 *
 * <p>Spring's binding to a {@code Map} drops characters from a name, and cannot tell where the name ends in an
 * environment variable. This class recognizes the setting at the end of a property instead, and compares the rest with
 * the names that the application uses.
 *
 * @param <T> the record that holds the settings of one name
 */
final class NamedProperties<T extends Record> {
    private static final Logger LOG = LoggerFactory.getLogger(NamedProperties.class);
    private static final Pattern PUNCTUATION = Pattern.compile("[^\\p{L}\\p{N}]");
    private static final Pattern WORD_SEPARATORS = Pattern.compile("[-_]");

    private enum Spelling {
        /** A name in brackets. */
        EXACT,
        /** Case, dashes and underscores do not matter, as in Spring's own properties. */
        RELAXED,
        /** An environment variable, in which only the letters and digits matter. */
        VARIABLE
    }

    /** @param source the position of the property source; lower positions take precedence */
    private record Entry(String property, int source, String name, Spelling spelling, String setting, Object value) {
        boolean matches(String other) {
            return switch (spelling) {
                case EXACT -> name.equals(other);
                case RELAXED -> without(WORD_SEPARATORS, name).equals(without(WORD_SEPARATORS, other));
                case VARIABLE -> letters(name).equals(letters(other));
            };
        }
    }

    private final Class<T> type;
    private final Pattern prefix;
    private final Map<String, String> settingsByLetters = new HashMap<>();
    private final Map<String, List<Entry>> entriesByLetters = new HashMap<>();
    private final List<String> unknown = new ArrayList<>();

    /** The names that are known to be in use, as far as they resemble the name of a property. */
    private final Set<String> existing = ConcurrentHashMap.newKeySet();

    private final Set<String> logged = ConcurrentHashMap.newKeySet();

    NamedProperties(Environment environment, String prefix, Class<T> type) {
        this.type = type;
        this.prefix =
                Pattern.compile("(?i)" + String.join("[-_]*", prefix.split("")).replace(".", "\\.") + "([.\\[].+)");
        addSettings("", type);
        PlaceholdersResolver placeholders = new PropertySourcesPlaceholdersResolver(environment);
        int position = 0;
        for (var source : ConfigurationPropertySources.get(environment)) {
            if (source instanceof IterableConfigurationPropertySource listed) {
                read(listed, position++, placeholders);
            }
        }
    }

    private void addSettings(String path, Class<?> owner) {
        for (RecordComponent component : owner.getRecordComponents()) {
            String setting = path + component.getName();
            if (component.getType().isRecord()) {
                addSettings(setting + ".", component.getType());
            } else {
                settingsByLetters.put(letters(setting), setting);
            }
        }
    }

    private void read(IterableConfigurationPropertySource source, int position, PlaceholdersResolver placeholders) {
        if (source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource) {
            for (ConfigurationPropertyName name : source) {
                String key = IntStream.range(0, name.getNumberOfElements())
                        .mapToObj(i -> name.getElement(i, ConfigurationPropertyName.Form.ORIGINAL))
                        .collect(Collectors.joining("."));
                add(
                        key,
                        position,
                        true,
                        () -> Optional.ofNullable(source.getConfigurationProperty(name))
                                .map(ConfigurationProperty::getValue)
                                .map(placeholders::resolvePlaceholders));
            }
        } else if (source.getUnderlyingSource() instanceof EnumerablePropertySource<?> typed) {
            for (String key : typed.getPropertyNames()) {
                add(
                        key,
                        position,
                        false,
                        () -> Optional.ofNullable(typed.getProperty(key)).map(placeholders::resolvePlaceholders));
            }
        }
    }

    private void add(String key, int source, boolean variable, Supplier<Optional<Object>> value) {
        Matcher matcher = prefix.matcher(key);
        if (!matcher.matches()) {
            return;
        }
        String property = variable ? key.toUpperCase(Locale.ROOT).replace('.', '_') : key;
        String rest = matcher.group(1);
        for (int end = 2; end < rest.length(); end++) {
            boolean startsElement = rest.charAt(end) == '.' || rest.charAt(end) == '[';
            String setting = startsElement ? settingsByLetters.get(letters(rest.substring(end))) : null;
            if (setting != null) {
                String typed = rest.substring(0, end);
                String name =
                        typed.replaceAll("\\.?\\[(.*?)](?=$|[.\\[])", ".$1").substring(1);
                Spelling spelling =
                        variable ? Spelling.VARIABLE : typed.contains("[") ? Spelling.EXACT : Spelling.RELAXED;
                value.get()
                        .ifPresent(found -> entriesByLetters
                                .computeIfAbsent(letters(name), any -> new ArrayList<>())
                                .add(new Entry(property, source, name, spelling, setting, found)));
                return;
            }
        }
        unknown.add(property);
    }

    /** Returns the properties that do not end in a known setting. */
    List<String> unknown() {
        return unknown;
    }

    /**
     * Checks all values, and warns of unknown settings. Spring tolerates unknown settings only in environment variables
     * and system properties, which other software may have defined.
     *
     * @throws IllegalArgumentException if a value is invalid or {@code use} rejects it; the message names the
     *     properties
     */
    void check(Consumer<T> use) {
        unknown.forEach(property -> LOG.warn(
                "The property {} has no effect. It must end in a name and one of the settings {}.",
                property,
                settingsByLetters.values()));
        entries().forEach(entry -> {
            List<Entry> chosen = choose(entry.name, any -> false);
            try {
                bind(chosen).ifPresent(use);
            } catch (BindException | IllegalArgumentException e) {
                throw new IllegalArgumentException("Invalid value in "
                        + chosen.stream().map(Entry::property).collect(Collectors.joining(" or ")) + ": "
                        + NestedExceptionUtils.getMostSpecificCause(e).getMessage());
            }
        });
    }

    /** Returns the names as written, except those in environment variables whose punctuation is unknown. */
    List<String> names() {
        return entries()
                .filter(entry -> entry.spelling != Spelling.VARIABLE || !entry.name.contains("."))
                .map(Entry::name)
                .distinct()
                .toList();
    }

    /** Returns the settings that all spellings of a name add up to. */
    Optional<T> find(String name) {
        return find(name, any -> false);
    }

    /** Like {@link #find(String)}, without the properties that exactly spell another name that exists. */
    Optional<T> find(String name, Predicate<String> exists) {
        return bind(choose(name, exists));
    }

    /** Returns the settings of a name, without the properties that belong to another name that is in use. */
    Optional<T> findOwn(String name) {
        return find(name, existing::contains);
    }

    /** Records that a name is in use, and returns whether the name resembles the name of a property. */
    boolean markInUse(String name) {
        boolean resembles = entriesByLetters.containsKey(letters(name));
        if (resembles) {
            existing.add(name);
        }
        return resembles;
    }

    /** Returns whether a name gets settings from a property that may exactly spell another name. */
    boolean borrows(String name) {
        return choose(name, existing::contains).stream()
                .anyMatch(entry -> entry.spelling == Spelling.RELAXED && !entry.name.equals(name));
    }

    /** Returns the names in use that have lost settings to another name in use. */
    List<String> displaced() {
        return existing.stream()
                .filter(name -> !find(name).equals(findOwn(name)))
                .toList();
    }

    /**
     * Like {@link #findOwn}, for a name that the application is opening. Once a name is in use exactly as a property
     * spells it, that property applies to no other name, because its limits would delete unrelated data.
     */
    Optional<T> open(String name) {
        List<Entry> chosen = choose(name, existing::contains);
        markInUse(name);
        if (!chosen.isEmpty() && logged.add(name)) {
            chosen.stream().filter(entry -> !entry.name.equals(name)).forEach(entry -> logApplication(entry, name));
        }
        return bind(chosen);
    }

    private void logApplication(Entry entry, String name) {
        List<String> names = existing.stream().filter(entry::matches).sorted().toList();
        if (entry.spelling == Spelling.VARIABLE && names.size() > 1) {
            LOG.warn(
                    "The environment variable {} applies to all of {}, because a variable has no exact spelling. To"
                            + " configure only one of these names, use a property with that name in brackets.",
                    entry.property,
                    names);
        } else {
            LOG.info("The property {} applies to \"{}\".", entry.property, name);
        }
    }

    /** Returns the entry with the highest precedence for each setting. */
    private List<Entry> choose(String name, Predicate<String> taken) {
        Map<String, Entry> chosen = new LinkedHashMap<>();
        entriesByLetters.getOrDefault(letters(name), List.of()).stream()
                .filter(entry -> entry.name.equals(name) || (entry.matches(name) && !taken.test(entry.name)))
                .sorted(Comparator.comparingInt(Entry::source).thenComparing(entry -> !entry.name.equals(name)))
                .forEach(entry -> chosen.putIfAbsent(entry.setting, entry));
        return List.copyOf(chosen.values());
    }

    private Optional<T> bind(List<Entry> chosen) {
        if (chosen.isEmpty()) {
            return Optional.empty();
        }
        Map<String, Object> values = new HashMap<>();
        chosen.forEach(
                entry -> values.put(entry.setting, entry.value instanceof String text ? text.trim() : entry.value));
        return Optional.of(new Binder(new MapConfigurationPropertySource(values)).bindOrCreate("", type));
    }

    private Stream<Entry> entries() {
        return entriesByLetters.values().stream().flatMap(List::stream);
    }

    private static String letters(String text) {
        return without(PUNCTUATION, text);
    }

    private static String without(Pattern ignored, String text) {
        return ignored.matcher(text).replaceAll("").toLowerCase(Locale.ROOT);
    }
}
