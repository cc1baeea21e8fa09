package io.elastickv.jcache;

import io.elastickv.api.MapPolicy;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import javax.cache.CacheException;

/** Parses the properties that set the expiry, the size and the eviction of a manager's caches. Immutable. */
final class CachePolicies {
    private static final String ALL = "elastickv.jcache.";
    private static final String NAMED = ALL + "caches.";

    private record Settings(MapPolicy policy, Optional<Boolean> evictable) {
        Settings with(MapPolicy changed) {
            return new Settings(changed, evictable);
        }
    }

    private final Settings defaults;
    private final Map<String, Settings> named = new HashMap<>();

    CachePolicies(Properties inherited, Properties own) {
        Map<String, String> values = new HashMap<>();
        for (Properties source : List.of(inherited, own)) {
            source.forEach(
                    (key, value) -> values.put(key.toString(), value.toString().trim()));
        }
        Settings all = new Settings(MapPolicy.none(), Optional.empty());
        for (String setting : List.of("time-to-live", "time-to-idle", "max-size", "evictable")) {
            String value = values.get(ALL + setting);
            all = value == null ? all : with(all, ALL + setting, value);
        }
        defaults = all;
        values.forEach((key, value) -> {
            if (key.startsWith(NAMED)) {
                String cache = key.substring(NAMED.length(), Math.max(NAMED.length(), key.lastIndexOf('.')));
                named.put(cache, with(settingsOf(cache), key, value));
            }
        });
    }

    MapPolicy of(String cache) {
        return settingsOf(cache).policy;
    }

    /** Returns whether all entries of a cache or none may be evicted for memory, or empty if no property says so. */
    Optional<Boolean> evictable(String cache) {
        return settingsOf(cache).evictable;
    }

    private Settings settingsOf(String cache) {
        return named.getOrDefault(cache, defaults);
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
