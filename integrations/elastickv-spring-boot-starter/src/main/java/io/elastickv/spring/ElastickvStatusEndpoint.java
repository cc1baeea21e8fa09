package io.elastickv.spring;

import io.elastickv.api.ElastickvNode;
import io.elastickv.status.StatusPage;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.annotation.WebEndpoint;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.lang.Nullable;

/**
 * The read-only Actuator endpoint {@code elastickvstatus}, which serves the live status page. The page shows the names
 * of locks and hot keys, which should not be public. Applications often expose the {@code elastickv} endpoint without
 * authentication, so that a Kubernetes hook can call it. The status page therefore has a separate endpoint.
 */
@WebEndpoint(id = "elastickvstatus")
@ConditionalOnClass(WebEndpoint.class)
class ElastickvStatusEndpoint {

    private final StatusPage page;

    ElastickvStatusEndpoint(ElastickvNode node) {
        this.page = new StatusPage(node);
    }

    @ReadOperation(produces = "text/html;charset=UTF-8")
    String page() {
        return page.html();
    }

    /** Spring's own {@code Nullable} marks a parameter as optional in both Spring Boot 3 and Spring Boot 4. */
    @ReadOperation(produces = "application/json")
    WebEndpointResponse<String> data(@Selector String name, @Nullable Long after, @Nullable String filter) {
        if (!name.equals("data")) {
            return new WebEndpointResponse<>(WebEndpointResponse.STATUS_NOT_FOUND);
        }
        return new WebEndpointResponse<>(page.json(after == null ? 0 : after, filter == null ? "" : filter));
    }
}
