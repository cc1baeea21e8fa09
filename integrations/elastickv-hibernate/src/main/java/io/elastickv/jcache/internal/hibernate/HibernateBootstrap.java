package io.elastickv.jcache.internal.hibernate;

import java.util.Map;
import org.hibernate.boot.Metadata;
import org.hibernate.boot.registry.StandardServiceRegistryBuilder;
import org.hibernate.boot.spi.BootstrapContext;
import org.hibernate.cache.internal.RegionFactoryInitiator;
import org.hibernate.cache.spi.RegionFactory;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.integrator.spi.Integrator;
import org.hibernate.service.spi.ServiceContributor;
import org.hibernate.service.spi.ServiceRegistryImplementor;
import org.hibernate.service.spi.SessionFactoryServiceRegistry;

/**
 * Installs the {@link ClusterRegionFactory}. Hibernate finds this class through the service loader, so no setting is
 * needed.
 */
public final class HibernateBootstrap implements ServiceContributor, Integrator {
    private static final boolean HAS_JCACHE_MODULE = exists("org.hibernate.cache.jcache.internal.JCacheRegionFactory");

    @Override
    public void contribute(StandardServiceRegistryBuilder registry) {
        if (HAS_JCACHE_MODULE) {
            registry.addInitiator(new RegionFactoryInitiator() {
                @Override
                protected RegionFactory resolveRegionFactory(
                        Map<String, Object> settings, ServiceRegistryImplementor services) {
                    return ClusterRegionFactory.wrap(super.resolveRegionFactory(settings, services));
                }
            });
        }
    }

    @Override
    public void integrate(Metadata metadata, BootstrapContext context, SessionFactoryImplementor sessions) {
        if (HAS_JCACHE_MODULE) {
            ClusterRegionFactory.integrate(metadata, sessions);
        }
    }

    /** Lets Hibernate 5 start. Without the mapping, each session factory reads only its own entries. */
    @Override
    @SuppressWarnings("deprecation")
    public void integrate(
            Metadata metadata, SessionFactoryImplementor sessions, SessionFactoryServiceRegistry services) {}

    @Override
    public void disintegrate(SessionFactoryImplementor sessions, SessionFactoryServiceRegistry services) {}

    static boolean exists(String className) {
        try {
            Class.forName(className, false, HibernateBootstrap.class.getClassLoader());
            return true;
        } catch (ClassNotFoundException e) {
            return false;
        }
    }
}
