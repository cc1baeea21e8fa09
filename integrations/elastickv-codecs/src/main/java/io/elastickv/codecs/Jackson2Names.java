package io.elastickv.codecs;

import org.jspecify.annotations.Nullable;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.AccessorNamingStrategy;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedField;
import tools.jackson.databind.introspect.AnnotatedMethod;
import tools.jackson.databind.introspect.DefaultAccessorNamingStrategy;

/**
 * Makes Jackson 3 derive property names from getters and setters as Jackson 2 does. For example, {@code getURL} defines
 * the property {@code url} instead of {@code URL}.
 */
final class Jackson2Names extends DefaultAccessorNamingStrategy.Provider {
    private static final long serialVersionUID = 1L;

    Jackson2Names() {
        super("set", "with", "get", "is", null);
    }

    @Override
    public AccessorNamingStrategy forPOJO(MapperConfig<?> config, AnnotatedClass type) {
        return lowerCasing(super.forPOJO(config, type));
    }

    @Override
    public AccessorNamingStrategy forRecord(MapperConfig<?> config, AnnotatedClass type) {
        return lowerCasing(super.forRecord(config, type));
    }

    private static AccessorNamingStrategy lowerCasing(AccessorNamingStrategy usual) {
        return new AccessorNamingStrategy() {
            @Override
            public @Nullable String findNameForIsGetter(AnnotatedMethod method, String name) {
                return lowerCaseStart(usual.findNameForIsGetter(method, name));
            }

            @Override
            public @Nullable String findNameForRegularGetter(AnnotatedMethod method, String name) {
                String property = usual.findNameForRegularGetter(method, name);
                // The accessor of a record component has no prefix, and the component keeps its name.
                return name.equals(property) ? property : lowerCaseStart(property);
            }

            @Override
            public @Nullable String findNameForMutator(AnnotatedMethod method, String name) {
                return lowerCaseStart(usual.findNameForMutator(method, name));
            }

            @Override
            public String modifyFieldName(AnnotatedField field, String name) {
                return usual.modifyFieldName(field, name);
            }
        };
    }

    private static @Nullable String lowerCaseStart(@Nullable String name) {
        if (name == null) {
            return null;
        }
        char[] letters = name.toCharArray();
        for (int i = 0; i < letters.length && Character.isUpperCase(letters[i]); i++) {
            letters[i] = Character.toLowerCase(letters[i]);
        }
        return new String(letters);
    }
}
