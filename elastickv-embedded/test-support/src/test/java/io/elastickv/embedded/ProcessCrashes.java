package io.elastickv.embedded;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.node.NodeInspection;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.placement.catalog.CatalogException;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.CrashingCatalogStore;
import io.elastickv.embedded.internal.placement.driver.DriverSettings;
import java.nio.file.Path;
import java.util.List;

/**
 * Handles the commands with which a test crashes a {@link ProcessNode} while the node changes the catalog (the stored
 * cluster layout).
 *
 * <pre>
 * revision                       returns the catalog's revision
 * leads                          returns whether the node leads the catalog
 * arm before|after REVISION FILE crashes the process at that revision, see {@link CrashingCatalogStore}
 * disarm                         cancels the crash
 * begin OPERATION                starts the operation as the placement driver would, and returns its number
 * problems                       see {@link NodeInspection#problems}
 * leftovers                      see {@link NodeInspection#leftovers}
 * groups                         returns the groups of which the node has replicas
 * </pre>
 */
final class ProcessCrashes {

    /**
     * Placement settings with short intervals. A stalled operation is aborted early, so that tests can observe the
     * abort. Planning and the search for stray replicas also run frequently.
     */
    private static final DriverSettings IMPATIENT = new DriverSettings(
            DriverSettings.DEFAULT.planning(),
            500,
            8_000,
            DriverSettings.DEFAULT.halfDoneMillis(),
            4_000,
            DriverSettings.DEFAULT.settleMillis(),
            2_000,
            DriverSettings.DEFAULT.passes());

    private final CrashingCatalogStore store = new CrashingCatalogStore();
    private final Path directory;

    ProcessCrashes(Path directory) {
        this.directory = directory;
    }

    NodeConfig.Driving driving() {
        return new NodeConfig.Driving(true, IMPATIENT, store::before);
    }

    /** Executes a command and returns the reply. */
    String answer(ElastickvNode node, String[] words) {
        try {
            return switch (words[0]) {
                case "revision" -> "" + store.load(CatalogState.EMPTY).revision();
                case "leads" -> "" + NodeInspection.leadsCatalog((EmbeddedNode) node);
                case "arm" -> {
                    store.arm(words[1].equals("before"), Long.parseLong(words[2]), Path.of(words[3]));
                    yield "armed";
                }
                case "disarm" -> {
                    store.disarm();
                    yield "disarmed";
                }
                case "begin" -> "" + store.begin(words[1]);
                case "problems" -> {
                    List<String> problems =
                            NodeInspection.problems((EmbeddedNode) node, store.load(CatalogState.EMPTY), directory);
                    yield problems.isEmpty() ? "none" : String.join("; ", problems);
                }
                case "leftovers" -> {
                    List<String> left = NodeInspection.leftovers((EmbeddedNode) node, directory);
                    yield left.isEmpty() ? "none" : String.join("; ", left);
                }
                case "groups" -> "" + NodeInspection.groups((EmbeddedNode) node);
                default -> "failed: there is no command " + words[0];
            };
        } catch (CatalogException | RuntimeException e) {
            return "failed: " + e;
        }
    }
}
