package io.elastickv.embedded.internal.placement.catalog;

/** Loads and changes the catalog in its Raft group. Each method blocks for at most a few seconds. */
public interface CatalogStore {

    /**
     * Reads the current catalog. The result includes every change that was acknowledged before the call.
     *
     * @param known the caller's copy of the catalog, which is returned if it is still current
     * @return the current state, or {@link CatalogState#EMPTY} if no catalog has been written yet
     * @throws CatalogException if the catalog cannot be read at the moment
     */
    CatalogState load(CatalogState known) throws CatalogException;

    /**
     * Applies the delta to the stored catalog, provided that the catalog is still at the same revision as
     * {@code known}. If two writers start from the same revision, at most one writer succeeds.
     *
     * @return the state after the change
     * @throws CatalogException if the change was not applied or its outcome is unknown
     */
    CatalogState commit(CatalogState known, CatalogDelta delta) throws CatalogException;
}
