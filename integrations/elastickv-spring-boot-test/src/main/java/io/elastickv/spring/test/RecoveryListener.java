package io.elastickv.spring.test;

import io.elastickv.junit.TestCluster;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestExecutionListener;

/** Restarts and reconnects the nodes after each test, because later tests reuse the cached application context. */
final class RecoveryListener implements TestExecutionListener {

    @Override
    public void afterTestMethod(TestContext test) {
        if (test.hasApplicationContext()
                && test.getApplicationContext().containsBean(TestClusterCustomizer.CLUSTER_BEAN)) {
            test.getApplicationContext()
                    .getBean(TestClusterCustomizer.CLUSTER_BEAN, TestCluster.class)
                    .recover();
        }
    }
}
