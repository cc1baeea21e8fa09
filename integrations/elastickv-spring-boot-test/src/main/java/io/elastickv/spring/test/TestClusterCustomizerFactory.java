package io.elastickv.spring.test;

import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.TestContextAnnotationUtils;

/** Applies {@link ElastickvTest}. Spring finds this class through {@code META-INF/spring.factories}. */
final class TestClusterCustomizerFactory implements ContextCustomizerFactory {

    @Override
    public @Nullable ContextCustomizer createContextCustomizer(
            Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
        ElastickvTest annotation = TestContextAnnotationUtils.findMergedAnnotation(testClass, ElastickvTest.class);
        if (annotation == null) {
            return null;
        }
        int nodes = annotation.nodes();
        List<String> names = List.of(annotation.names());
        if (nodes < 1 || (nodes > 1 && !names.isEmpty() && names.size() != nodes)) {
            throw new IllegalArgumentException("@ElastickvTest on " + testClass.getName() + " has nodes = " + nodes
                    + " and names = " + names + ". Set either a positive number of nodes or the nodes' names.");
        }
        return new TestClusterCustomizer(
                names.isEmpty()
                        ? IntStream.range(0, nodes).mapToObj(i -> "n" + i).toList()
                        : names);
    }
}
