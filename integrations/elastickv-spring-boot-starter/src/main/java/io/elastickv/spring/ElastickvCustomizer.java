package io.elastickv.spring;

import io.elastickv.embedded.Elastickv;

/** A bean that changes the builder after the properties were applied to it. */
@FunctionalInterface
public interface ElastickvCustomizer {

    /** Called once, before the node starts. */
    void customize(Elastickv builder);
}
