package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.placement.catalog.CatalogDelta;
import io.elastickv.embedded.internal.placement.catalog.CatalogException;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.CatalogStore;
import io.elastickv.embedded.internal.placement.catalog.Phase;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.Supplier;

/** An in-memory catalog that several placement drivers share. A change can be lost, or be applied without a reply. */
final class FakeStore implements CatalogStore {

    CatalogState state = CatalogState.EMPTY;
    Runnable hook = () -> {};
    Supplier<FakeWorld.Fate> fates = () -> FakeWorld.Fate.DONE;
    /** The phases that operations have reached so far. */
    final Set<Phase> phases = EnumSet.noneOf(Phase.class);

    @Override
    public CatalogState load(CatalogState known) {
        return known.revision() == state.revision() ? known : state;
    }

    @Override
    public CatalogState commit(CatalogState known, CatalogDelta delta) throws CatalogException {
        hook.run();
        if (known.revision() != state.revision()) {
            throw new CatalogException(CatalogException.Kind.CONFLICT, "it is at " + state.revision());
        }
        FakeWorld.Fate fate = fates.get();
        if (fate == FakeWorld.Fate.LOST) {
            throw new CatalogException(CatalogException.Kind.UNAVAILABLE, "no answer");
        }
        state = known.apply(CatalogDelta.decode(delta.encode()));
        state.running().values().forEach(operation -> phases.add(operation.at().phase()));
        hook.run();
        if (fate != FakeWorld.Fate.DONE) {
            throw new CatalogException(CatalogException.Kind.UNKNOWN, "no answer");
        }
        return state;
    }
}
