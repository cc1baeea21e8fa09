package io.elastickv.jcache;

import java.lang.management.ManagementFactory;
import java.net.URI;
import javax.management.JMException;
import javax.management.ObjectName;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Registers a bean in the platform MBean server under the name that JCache prescribes. */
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
            // Registration fails if two nodes in one JVM open the same cache, because both use the same MBean name. The
            // cache of the second node then works without an MBean.
            LOG.warn("Cannot register or unregister the MBean {}. The cache continues to work.", name, e);
        }
    }

    private static String safe(String part) {
        return part.replaceAll("[,:=\n*?\"]", ".");
    }
}
