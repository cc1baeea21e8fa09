package io.elastickv.jcache;

import io.elastickv.api.MapPolicy;
import io.elastickv.embedded.internal.shared.ChangingSettings;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import javax.cache.CacheException;
import org.jspecify.annotations.Nullable;

/** Parses the properties that set the expiry, the size and the eviction of a manager's caches. Immutable. */
final class CachePolicies {
    private static final String ALL = "elastickv.jcache.";
    private static final String NAMED = ALL + "caches.";

    /**
     * The property in which the Spring Boot starter passes a function from the name of a cache to further properties.
     * The starter cannot list these properties, because an environment variable does not spell the name exactly.
     */
    private static final String LOOKUP = ALL + "caches";

    private static final Properties NOTHING_LOOKED_UP = new Properties();

    private static final List<String> SETTINGS = List.of("time-to-live", "time-to-idle", "max-size", "evictable");

    /** @param evictable whether all entries or none may be evicted for memory, or empty if no property says so */
    record Settings(MapPolicy policy, Optional<Boolean> evictable) {
        static final Settings NONE = new Settings(MapPolicy.none(), Optional.empty());

        Settings with(MapPolicy changed) {
            return new Settings(changed, evictable);
        }
    }

    private final Map<String, String> inherited;
    private final Map<String, String> own;
    private final @Nullable ChangingSettings<Properties> lookup;

    @SuppressWarnings("unchecked") // Properties cannot express the type of the function.
    CachePolicies(Properties inherited, Properties own) {
        this.inherited = normalize(inherited);
        this.own = normalize(own);
        this.lookup = inherited.get(LOOKUP) instanceof ChangingSettings<?> function
                ? (ChangingSettings<Properties>) function
                : null;
        // An invalid property fails the creation of the manager, not the first use of a cache.
        merge(new Properties()).forEach((key, value) -> with(Settings.NONE, key, value));
    }

    /** Returns the properties of this provider, with settings such as {@code timeToLive} spelled with dashes. */
    private static Map<String, String> normalize(Properties source) {
        Map<String, String> values = new HashMap<>();
        source.forEach((name, value) -> {
            String key = name.toString();
            String owner = key.substring(0, key.lastIndexOf('.') + 1);
            String typed = key.substring(owner.length());
            Optional<String> setting = SETTINGS.stream()
                    .filter(known -> known.replace("-", "").equalsIgnoreCase(typed.replaceAll("[-_]", "")))
                    .findAny();
            if (key.startsWith(NAMED) || (owner.equals(ALL) && setting.isPresent())) {
                String usual = owner + setting.orElse(typed);
                values.put(usual, source.getOrDefault(usual, value).toString().trim());
            }
        });
        return values;
    }

    private Map<String, String> merge(Properties lookedUp) {
        Map<String, String> values = new HashMap<>(inherited);
        values.putAll(normalize(lookedUp));
        values.putAll(own);
        return values;
    }

    /** Returns the starter's properties for a cache in use. The result is the same object until they change. */
    Properties lookUp(String cache, boolean mayWait) {
        return lookup == null ? NOTHING_LOOKED_UP : lookup.use(cache, () -> mayWait);
    }

    Settings settingsOf(String cache, Properties lookedUp) {
        Map<String, String> values = merge(lookedUp);
        Settings result = Settings.NONE;
        for (String prefix : List.of(ALL, NAMED + cache + ".")) {
            for (String setting : SETTINGS) {
                String value = values.get(prefix + setting);
                result = value == null ? result : with(result, prefix + setting, value);
            }
        }
        return result;
    }

    private static Settings with(Settings settings, String key, String value) {
        MapPolicy policy = settings.policy;
        try {
            return switch (key.substring(key.lastIndexOf('.') + 1)) {
                case "time-to-live" -> settings.with(policy.withTimeToLive(duration(value)));
                case "time-to-idle" -> settings.with(policy.withTimeToIdle(duration(value)));
                case "max-size" -> settings.with(policy.withMaxSize(Long.parseLong(value)));
                case "evictable" -> new Settings(policy, Optional.of(flag(value)));
                default -> throw new IllegalArgumentException("unknown setting");
            };
        } catch (IllegalArgumentException | DateTimeParseException e) {
            throw new CacheException(
                    "The property " + key + " is invalid. Set time-to-live or time-to-idle to a"
                            + " duration such as 30s, 10m, 1h or 7d, max-size to a positive number,"
                            + " or evictable to true or false.",
                    e);
        }
    }

    private static boolean flag(String value) {
        if (!value.equalsIgnoreCase("true") && !value.equalsIgnoreCase("false")) {
            throw new IllegalArgumentException("neither true nor false");
        }
        return Boolean.parseBoolean(value);
    }

    private static Duration duration(String value) {
        String text = value.toLowerCase(Locale.ROOT);
        return text.endsWith("ms")
                ? Duration.ofMillis(Long.parseLong(text.substring(0, text.length() - 2)))
                : Duration.parse(text.replaceFirst("^\\d+d$", "P$0").replaceFirst("^\\d+[hms]$", "PT$0"));
    }
}
