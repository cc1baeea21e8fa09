package io.elastickv.jcache;

import java.lang.management.ManagementFactory;
import java.net.URI;
import javax.management.JMException;
import javax.management.ObjectName;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A bean's place in the platform's MBean server, under the name that JCache prescribes. */
final class BeanRegistration {
    private static final Logger LOG = LoggerFactory.getLogger(BeanRegistration.class);

    private final String name;
    private final Object bean;
    private boolean registered;

    BeanRegistration(String type, URI manager, String cache, Object bean) {
        this.name = "javax.cache:type=" + type + ",CacheManager=" + safe(manager.toString()) + ",Cache=" + safe(cache);
        this.bean = bean;
    }

    synchronized void show(boolean shown) {
        try {
            if (shown && !registered) {
                ManagementFactory.getPlatformMBeanServer().registerMBean(bean, new ObjectName(name));
            } else if (!shown && registered) {
                ManagementFactory.getPlatformMBeanServer().unregisterMBean(new ObjectName(name));
            }
            registered = shown;
        } catch (JMException e) {
            // Two nodes in one JVM ask for the same name, and the cache of the second works without a bean.
            LOG.warn("Cannot change the registration of {}", name, e);
        }
    }

    private static String safe(String part) {
        return part.replaceAll("[,:=\n*?\"]", ".");
    }
}
