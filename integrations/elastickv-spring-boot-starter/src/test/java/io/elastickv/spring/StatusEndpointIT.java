package io.elastickv.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.LocalCluster;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.boot.actuate.endpoint.InvocationContext;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.invoke.convert.ConversionServiceParameterValueMapper;
import org.springframework.boot.actuate.endpoint.web.EndpointMediaTypes;
import org.springframework.boot.actuate.endpoint.web.WebEndpointHttpMethod;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.WebOperation;
import org.springframework.boot.actuate.endpoint.web.annotation.WebEndpointDiscoverer;
import org.springframework.context.support.GenericApplicationContext;

/** Tests the operations that Actuator derives from the status endpoint, which are the same for MVC and WebFlux. */
final class StatusEndpointIT {

    private static WebOperation operation(GenericApplicationContext context, String path) {
        var discoverer = new WebEndpointDiscoverer(
                context,
                new ConversionServiceParameterValueMapper(),
                EndpointMediaTypes.DEFAULT,
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of());
        return discoverer.getEndpoints().stream()
                .flatMap(endpoint -> endpoint.getOperations().stream())
                .filter(operation -> operation.getRequestPredicate().getHttpMethod() == WebEndpointHttpMethod.GET)
                .filter(operation -> operation.getRequestPredicate().getPath().equals(path))
                .findFirst()
                .orElseThrow();
    }

    private static Object invoke(WebOperation operation, Map<String, Object> arguments) {
        return operation.invoke(new InvocationContext(SecurityContext.NONE, arguments));
    }

    private static WebEndpointResponse<?> respond(WebOperation operation, Map<String, Object> arguments) {
        return (WebEndpointResponse<?>) invoke(operation, arguments);
    }

    @Test
    void servesThePageAndItsData() {
        try (LocalCluster cluster = LocalCluster.builder().nodes(1).startAndAwaitReady();
                GenericApplicationContext context = new GenericApplicationContext()) {
            context.registerBean(ElastickvStatusEndpoint.class, () -> new ElastickvStatusEndpoint(cluster.node(0)));
            context.refresh();

            WebOperation page = operation(context, "elastickvstatus");
            assertThat(page.getRequestPredicate().getProduces()).containsExactly("text/html;charset=UTF-8");
            assertThat(invoke(page, Map.of())).asString().contains("Content-Security-Policy");

            WebOperation data = operation(context, "elastickvstatus/{name}");
            assertThat(data.isBlocking())
                    .as("WebFlux must move the call off its event loop")
                    .isTrue();
            assertThat(respond(data, Map.of("name", "data")).getBody())
                    .asString()
                    .contains("\"node\":\"n0\"");
            assertThat(respond(data, Map.of("name", "data", "after", "1700000000000", "filter", "x"))
                            .getStatus())
                    .isEqualTo(200);
            assertThat(respond(data, Map.of("name", "other")).getStatus()).isEqualTo(404);
        }
    }
}
