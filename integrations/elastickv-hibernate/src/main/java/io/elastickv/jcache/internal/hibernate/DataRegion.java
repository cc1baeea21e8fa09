package io.elastickv.jcache.internal.hibernate;

import org.hibernate.cache.spi.DomainDataRegion;
import org.hibernate.cache.spi.access.CollectionDataAccess;
import org.hibernate.cache.spi.access.EntityDataAccess;
import org.hibernate.cache.spi.access.NaturalIdDataAccess;
import org.hibernate.cache.spi.support.AbstractRegion;
import org.hibernate.metamodel.model.domain.NavigableRole;

/** A region of entities, collections and natural IDs. Thread-safe. */
final class DataRegion extends AbstractRegion implements DomainDataRegion {
    final RegionEntries entries;
    final MappingDigests digests;
    private final DomainDataRegion standard;
    private final UnreportedChanges unreported;

    DataRegion(DomainDataRegion standard, ClusterRegionFactory factory, RegionEntries entries, MappingDigests digests) {
        super(standard.getName(), factory);
        this.standard = standard;
        this.entries = entries;
        this.digests = digests;
        unreported = factory.unreported;
    }

    @Override
    public EntityDataAccess getEntityDataAccess(NavigableRole role) {
        return new DataAccess.OfEntity(standard.getEntityDataAccess(role), this, role, unreported);
    }

    @Override
    public NaturalIdDataAccess getNaturalIdDataAccess(NavigableRole role) {
        return new DataAccess.OfNaturalId(standard.getNaturalIdDataAccess(role), this, role);
    }

    @Override
    public CollectionDataAccess getCollectionDataAccess(NavigableRole role) {
        return new DataAccess.OfCollection(standard.getCollectionDataAccess(role), this, role);
    }

    @Override
    public void clear() {
        entries.invalidations.evict(entries, standard::clear);
    }

    @Override
    public void destroy() {
        standard.destroy();
    }
}
