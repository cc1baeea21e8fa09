package io.elastickv.spring;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * Prevents Kubernetes service links from being bound to the {@code elastickv.*} properties. Service links are the
 * environment variables that Kubernetes defines for each Service in a pod's namespace.
 *
 * <p>For a Service named {@code elastickv}, Kubernetes defines {@code ELASTICKV_PORT=tcp://10.0.0.1:7801}, which Spring
 * mistakes for the property {@code elastickv.port}. For a Service named {@code elastickv-seeds}, Kubernetes defines
 * variables that Spring mistakes for elements of {@code elastickv.seeds}.
 *
 * <p>This handler steps in only after Spring has failed to bind a property. Reacting to failures is enough, because a
 * variable that Kubernetes generates, such as a {@code tcp://} URL for the port, is never a valid property value. The
 * handler binds the property again from a copy of the environment without Kubernetes' variables. The real environment
 * keeps the variables, because the application may use them.
 */
final class ServiceLinkFilter extends AbstractBindHandler {
    private static final ConfigurationPropertyName PREFIX = ConfigurationPropertyName.of("elastickv");
    private static final Pattern LINK_URL = Pattern.compile("(tcp|udp|sctp)://.*");
    private static final Pattern LINK_NAME =
            Pattern.compile("ELASTICKV(_.+)?_(SERVICE_HOST|SERVICE_PORT(_.+)?|PORT_\\d+_(TCP|UDP|SCTP)(_.+)?)");

    private final BindHandler parent;
    private final ConfigurableEnvironment environment;

    ServiceLinkFilter(BindHandler parent, ConfigurableEnvironment environment) {
        super(parent);
        this.parent = parent;
        this.environment = environment;
    }

    @Override
    public @Nullable Object onFailure(
            ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error) throws Exception {
        if (!PREFIX.isAncestorOf(name)) {
            return super.onFailure(name, target, context, error);
        }
        // Binding may have failed because Spring took one of Kubernetes' Service variables for this property, so retry
        // without those variables. A property may still refer to a Kubernetes Service variable on purpose, as in
        // ${ELASTICKV_SERVICE_HOST}. Placeholders therefore get a weaker filter, which hides only the *_PORT variables
        // whose value is a URL.
        Binder withoutLinks = new Binder(
                ConfigurationPropertySources.from(sourcesWithout(ServiceLinkFilter::isLink)),
                new PropertySourcesPlaceholdersResolver(sourcesWithout(ServiceLinkFilter::isPortUrl)));
        return withoutLinks.bind(name, target, parent).orElse(null);
    }

    private static boolean isLink(String variable, Object value) {
        return LINK_NAME.matcher(variable).matches() || isPortUrl(variable, value);
    }

    private static boolean isPortUrl(String variable, Object value) {
        return variable.endsWith("_PORT") && LINK_URL.matcher(value.toString()).matches();
    }

    private List<PropertySource<?>> sourcesWithout(BiPredicate<String, Object> hidden) {
        return environment.getPropertySources().stream()
                .filter(source -> !ConfigurationPropertySources.isAttachedConfigurationPropertySource(source))
                .<PropertySource<?>>map(source -> {
                    if (!(source instanceof SystemEnvironmentPropertySource variables)) {
                        return source;
                    }
                    Map<String, Object> kept = new HashMap<>(variables.getSource());
                    kept.entrySet().removeIf(entry -> hidden.test(entry.getKey(), entry.getValue()));
                    return new SystemEnvironmentPropertySource(source.getName(), kept);
                })
                .toList();
    }
}
