package io.elastickv.spring;

import io.elastickv.api.ElastickvNode;
import java.time.Duration;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.Ordered;

/**
 * Prepares the nodes for their stop as soon as their context begins to close. Spring publishes that event before the
 * web server waits for its requests, which can take until the platform kills the process. A lifecycle bean would not
 * do, because Spring also stops such beans in a context that it restarts later.
 */
final class StopListener implements ApplicationListener<ContextClosedEvent>, Ordered {
    private final ConfigurableApplicationContext context;

    StopListener(ConfigurableApplicationContext context) {
        this.context = context;
    }

    @Override
    public void onApplicationEvent(ContextClosedEvent event) {
        // A context also receives the events of its children.
        if (!context.equals(event.getApplicationContext())) {
            return;
        }
        ConfigurableListableBeanFactory beans = context.getBeanFactory();
        for (String name : beans.getSingletonNames()) {
            Object bean = beans.getSingleton(name);
            if (bean instanceof NodeLauncher launcher) {
                launcher.prepareToStop();
            } else if (bean instanceof ElastickvNode node && isClosedBySpring(beans, name)) {
                node.prepareToStop(Duration.ZERO);
            }
        }
    }

    /** A node that the application closes itself may outlive the context. */
    private static boolean isClosedBySpring(ConfigurableListableBeanFactory beans, String name) {
        return beans.containsBeanDefinition(name)
                && !"".equals(beans.getBeanDefinition(name).getDestroyMethodName());
    }

    /** Another listener may sleep until the load balancer has noticed the stop. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }
}
