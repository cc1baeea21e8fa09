package io.elastickv.spring;

import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.origin.Origin;
import org.springframework.boot.origin.OriginLookup;
import org.springframework.boot.origin.PropertySourceOrigin;
import org.springframework.boot.origin.TextResourceOrigin;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.io.Resource;

/**
 * Detects whether the application runs in a {@code @SpringBootTest}. This class also tells the test's own properties
 * from the properties that the test inherits from the application's main configuration.
 */
final class TestDetection {
    /** Spring Boot sets this property in the context of every {@code @SpringBootTest}. */
    private static final String MARKER = "org.springframework.boot.test.context.SpringBootTestContextBootstrapper";

    /** Matches the files that Maven, Gradle, IntelliJ IDEA and Eclipse copy from {@code src/main/resources}. */
    private static final Pattern MAIN_RESOURCE = Pattern.compile(
            ".*/(target/classes|resources/main|out/production/[^/]+|bin/main)/(config/)?(?![^/]*test)[^/]+");

    private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{([^:}$]+)");

    /** The property sources that exist both in tests and in production, such as the source of {@code user.home}. */
    private static final Set<String> GENERAL_SOURCES = Set.of(
            StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME,
            StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME,
            "random");

    private TestDetection() {}

    static boolean isTest(Environment environment) {
        return environment.containsProperty(MARKER);
    }

    /**
     * Returns whether a test would start the node that is configured for production. The result is true if the
     * application's main configuration sets the meeting place, or if both of these conditions hold:
     *
     * <ul>
     *   <li>The application's main configuration sets the data directory, or makes the node disposable.
     *   <li>The test itself sets none of the properties {@code seeds}, {@code join}, {@code dns} and
     *       {@code meeting-place}.
     * </ul>
     */
    static boolean inheritsNode(Environment environment) {
        if (isInherited(environment, "elastickv.meeting-place")
                || isInherited(environment, "elastickv.meeting-place-url")) {
            return true;
        }
        boolean disposable = isInherited(environment, "elastickv.disposable")
                && Binder.get(environment)
                        .bind("elastickv.disposable", Boolean.class)
                        .orElse(false);
        return (disposable || isInherited(environment, "elastickv.data-directory"))
                && Stream.of("elastickv.seeds", "elastickv.join", "elastickv.dns", "elastickv.meeting-place")
                        .flatMap(name -> Stream.of(name, name + "[0]"))
                        .flatMap(name -> find(environment, name).stream())
                        .allMatch(property -> isInherited(environment, property));
    }

    /**
     * Returns whether the property is set by the application's main configuration, which is also used in production.
     * Returns false if the property is unset or is set by the test.
     */
    static boolean isInherited(Environment environment, String name) {
        return find(environment, name)
                .filter(property -> isInherited(environment, property))
                .isPresent();
    }

    /**
     * Returns whether a property comes from the application's main configuration. If the value contains a placeholder
     * that the test defines, such as {@code ${seeds}}, the property counts as the test's own.
     */
    private static boolean isInherited(Environment environment, ConfigurationProperty property) {
        return isFromMainResource(property.getOrigin())
                && PLACEHOLDER
                        .matcher(property.getValue().toString())
                        .results()
                        .noneMatch(placeholder -> isDefinedByTest(environment, placeholder.group(1)));
    }

    private static boolean isDefinedByTest(Environment environment, String name) {
        for (PropertySource<?> source : ((ConfigurableEnvironment) environment).getPropertySources()) {
            if (!ConfigurationPropertySources.isAttachedConfigurationPropertySource(source)
                    && source.containsProperty(name)) {
                return !GENERAL_SOURCES.contains(source.getName())
                        && !isFromMainResource(OriginLookup.getOrigin(source, name));
            }
        }
        return false;
    }

    private static Optional<ConfigurationProperty> find(Environment environment, String name) {
        for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
            ConfigurationProperty property = source.getConfigurationProperty(ConfigurationPropertyName.of(name));
            if (property != null) {
                return Optional.of(property);
            }
        }
        return Optional.empty();
    }

    private static boolean isFromMainResource(@Nullable Origin outermost) {
        Origin origin = outermost;
        while (origin instanceof PropertySourceOrigin wrapper) {
            origin = wrapper.getOrigin();
        }
        return origin instanceof TextResourceOrigin text
                && text.getResource() != null
                && isMainResource(text.getResource());
    }

    private static boolean isMainResource(Resource resource) {
        try {
            return MAIN_RESOURCE.matcher(resource.getURL().toString()).matches();
        } catch (IOException e) {
            // A resource without a URL is not a file of the application.
            return false;
        }
    }
}
