package io.elastickv.embedded.architecture;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.AccessTarget.CodeUnitCallTarget;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaFieldAccess;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import io.elastickv.api.Bytes;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.shared.Causes;
import io.elastickv.embedded.internal.shared.Uninterruptibly;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Checks the dependencies between packages. Each layer may use only the layers below it. The compiler enforces the
 * order of the Maven modules, and this test also enforces the order within each module.
 */
final class ArchitectureTest {

    private static final String BASE = "io.elastickv.embedded";
    private static final String INTERNAL = BASE + ".internal.";
    private static final String API = "io.elastickv.api";

    /** The layers, from top to bottom. A layer includes its subpackages, unless they are listed themselves. */
    private static final List<String> LAYERS = List.of(
            "engine.host",
            "engine.replica",
            "engine",
            "node",
            "lifecycle.disposable",
            "lifecycle.shipping",
            "lifecycle.placement",
            "lifecycle.membership",
            "replicas.control",
            "replicas.replica",
            "replicas.checkpoint",
            "replicas.directory",
            "node.base",
            "backup",
            "meeting",
            "map",
            "index",
            "eviction",
            "memory",
            "inventory",
            "queue",
            "topic",
            "member",
            "lock",
            "set",
            "counter",
            "hidden",
            "function",
            "transaction",
            "watch",
            "placement.driver",
            "placement.load",
            "placement.catalog",
            "placement.plan",
            "client",
            "routing",
            "routing.leader",
            "shard",
            "servicestate",
            "collection",
            "storage.memory",
            "storage",
            "storage.engine",
            "storage.checkpoint",
            "command",
            "raft",
            "raft.log",
            "raft.core",
            "handshake",
            "tls",
            "codec",
            "files",
            "common",
            "shared",
            "heap");

    /** These packages are named after their features, but run inside the state machine. */
    private static final Set<String> REPLICATED_STATE = Set.of("lock.state", "transaction.state", "watch.state");

    private static final String TRANSPORT = "transport";

    /** The internal classes that adapters may use besides {@code shared} and the data types in {@code collection}. */
    private static final Set<String> UTILITIES_OF_ADAPTERS = Set.of(
            "codec.ByteReader",
            "codec.ByteWriter",
            "codec.MalformedMessageException",
            "codec.Writable",
            "common.Backoff",
            "common.BatchTrigger",
            "common.Batcher",
            "common.Environment",
            "common.Futures",
            "common.OncePerInterval",
            "files.FileTrees",
            "heap.HeapAccount",
            "heap.HeapBudget",
            "heap.HeapUse",
            "meeting.JdbcMeetingPlace",
            "transport.LinkFilter",
            "transport.SimulatedNetwork");

    private static JavaClasses classes;

    @BeforeAll
    static void read() {
        classes = new ClassFileImporter().importUrls(List.of(homeOf(Bytes.class), homeOf(Elastickv.class)));
        // Guards against an empty import, for which every rule would pass.
        assertThat(classes.size()).isGreaterThan(100);
    }

    /**
     * Returns the location from which a class was loaded. Used to import this module's main classes without its tests.
     */
    private static URL homeOf(Class<?> type) {
        return type.getProtectionDomain().getCodeSource().getLocation();
    }

    private static void check(ArchRule rule) {
        rule.allowEmptyShould(false).check(classes);
    }

    private static DescribedPredicate<JavaClass> in(String layer) {
        return DescribedPredicate.describe("in " + layer, type -> layerOf(type).equals(layer));
    }

    /** Returns the layer of an internal class, or an empty string for any other class. */
    private static String layerOf(JavaClass type) {
        if (!type.getPackageName().startsWith(INTERNAL)) {
            return "";
        }
        String name = type.getPackageName().substring(INTERNAL.length());
        if (REPLICATED_STATE.contains(name)) {
            return "servicestate";
        }
        while (!LAYERS.contains(name) && name.contains(".")) {
            name = name.substring(0, name.lastIndexOf('.'));
        }
        return name;
    }

    @Test
    void everyPackageIsInTheListOfLayers() {
        Set<String> known = new TreeSet<>(LAYERS);
        known.addAll(List.of(TRANSPORT, ""));
        assertThat(classes.stream().map(ArchitectureTest::layerOf).distinct()).hasSameElementsAs(known);
    }

    @Test
    void eachLayerUsesOnlyThoseBelowIt() {
        assertThat(classes.stream().flatMap(type -> type.getDirectDependenciesFromSelf().stream()))
                .filteredOn(use -> {
                    int target = LAYERS.indexOf(layerOf(use.getTargetClass()));
                    return target >= 0 && target < LAYERS.indexOf(layerOf(use.getOriginClass()));
                })
                .isEmpty();
    }

    @Test
    void theTransportKnowsNothingOfWhatItCarries() {
        check(noClasses()
                .that(in(TRANSPORT))
                .should()
                .dependOnClassesThat(resideInAnyPackage(BASE + "..", API + "..")
                        .and(DescribedPredicate.not(in(TRANSPORT)
                                .or(in("handshake"))
                                .or(in("tls"))
                                .or(in("common"))
                                .or(in("heap"))
                                .or(JavaClass.Predicates.belongToAnyOf(Causes.class, Uninterruptibly.class))))));
    }

    @Test
    void onlyTheUpperLayersKnowTheTransport() {
        // Consensus, the state machine and storage must not depend on the network.
        for (String layer : LAYERS.subList(LAYERS.indexOf("shard"), LAYERS.size())) {
            check(noClasses().that(in(layer)).should().dependOnClassesThat(in(TRANSPORT)));
        }
    }

    @Test
    void theApiIsUsedOnlyWhereCallersAreServed() {
        for (String layer : LAYERS.subList(LAYERS.indexOf("storage.memory"), LAYERS.indexOf("common"))) {

            check(noClasses().that(in(layer)).should().dependOnClassesThat(resideInAPackage(API)));
        }
    }

    @Test
    void adaptersUseOnlyTheirDeclaredInterface() throws IOException {
        Pattern reference = Pattern.compile(Pattern.quote(INTERNAL) + "((?:[a-z]+\\.)+[A-Z]\\w*)");
        Set<String> used = new TreeSet<>();
        for (Path file : SourcesTest.sources("src/main")) {
            String module = file.toString().replace(File.separatorChar, '/').replaceFirst("/src/main/.*", "");
            if (module.matches("\\.\\./(integrations/.*|elastickv-(redis-adapter|lua|s3|status))")) {
                reference.matcher(Files.readString(file)).results().forEach(match -> used.add(match.group(1)));
            }
        }
        assertThat(used).contains("shared.NodeInternals");
        used.removeIf(name -> name.startsWith("shared.") || name.startsWith("collection."));

        assertThat(used).containsExactlyInAnyOrderElementsOf(UTILITIES_OF_ADAPTERS);
    }

    @Test
    void theApiDependsOnNothing() {
        check(classes()
                .that(resideInAPackage(API + ".."))
                .should()
                .onlyDependOnClassesThat(resideInAnyPackage(API + "..", "java..", "org.jspecify.annotations")));
    }

    /**
     * Checks that the code uses only the JCTools queues that work without {@code Unsafe}. Newer JVMs refuse
     * {@code Unsafe} unless a flag is set, and a node with heap storage must run without flags. Each default JCTools
     * queue uses {@code Unsafe}, but has a variant that does not.
     */
    @Test
    void noQueueNeedsUnsafe() {
        check(noClasses().should().dependOnClassesThat(resideInAPackage("org.jctools.queues")));
    }

    @Test
    void nothingInternalShowsInThePublicFace() {
        check(classes()
                .that(resideInAPackage(BASE))
                .and()
                .arePublic()
                .should(new ArchCondition<>("have public methods of JDK and API types only") {
                    @Override
                    public void check(JavaClass type, ConditionEvents events) {
                        type.getMethods().stream()
                                .filter(method -> method.getModifiers().contains(JavaModifier.PUBLIC))
                                .forEach(method -> {
                                    Set<String> types = method.getRawParameterTypes().stream()
                                            .map(JavaClass::getPackageName)
                                            .collect(Collectors.toCollection(TreeSet::new));
                                    types.add(method.getRawReturnType().getPackageName());
                                    boolean clean = types.stream()
                                            .allMatch(name -> name.isEmpty()
                                                    || name.startsWith("java.")
                                                    || name.equals("javax.net.ssl")
                                                    || name.equals("javax.sql")
                                                    || name.equals(BASE)
                                                    || name.equals(API));
                                    events.add(new SimpleConditionEvent(
                                            type, clean, method.getFullName() + " shows " + types));
                                });
                    }
                }));
    }

    @Test
    void onlyTheTransportKnowsJGroups() {
        check(noClasses()
                .that(DescribedPredicate.not(in(TRANSPORT)))
                .should()
                .dependOnClassesThat(resideInAPackage("org.jgroups..")));
        check(classes()
                .that(in(TRANSPORT)
                        .and(DescribedPredicate.describe(
                                "ChannelStack", type -> type.getSimpleName().equals("ChannelStack"))))
                .should()
                .dependOnClassesThat(resideInAPackage("org.jgroups..")));
    }

    @Test
    void noClassUsesJGroupsRaft() {
        check(noClasses()
                .should()
                .dependOnClassesThat(
                        JavaClass.Predicates.resideInAnyPackage("org.jgroups.raft..", "org.jgroups.protocols.raft..")));
    }

    @Test
    void onlyStoragesChronicleClassesKnowChronicle() {
        check(noClasses()
                .that(DescribedPredicate.not(in("storage.engine")
                        .and(DescribedPredicate.describe(
                                "named Chronicle*",
                                type -> type.getName()
                                        .substring(type.getPackageName().length() + 1)
                                        .startsWith("Chronicle")))))
                .should()
                .dependOnClassesThat(resideInAPackage("net.openhft..")));
    }

    @Test
    void consensusCommandsAndPlansArePure() {
        for (String layer : List.of("raft.core", "command", "placement.plan")) {
            check(classes()
                    .that(in(layer))
                    .should()
                    .onlyDependOnClassesThat(resideInAnyPackage(
                                    INTERNAL + layer + "..",
                                    INTERNAL + "codec",
                                    "java.lang..",
                                    "java.util..",
                                    "java.nio",
                                    "java.nio.charset",
                                    "org.jspecify.annotations")
                            // Plans may refer to these simple value types.
                            .or(DescribedPredicate.describe(
                                    "values of the API",
                                    type -> layer.equals("placement.plan")
                                            && (type.isEquivalentTo(Bytes.class)
                                                    || type.isEquivalentTo(SlotRange.class)
                                                    || type.isEquivalentTo(OperationInfo.Kind.class)
                                                    || type.isEquivalentTo(GroupName.class))))));
            check(noClasses()
                    .that(in(layer))
                    .should()
                    .dependOnClassesThat(resideInAnyPackage(
                            "java.io..", "java.net..", "java.nio.file..", "java.nio.channels..", "java.time..")));
            check(noClasses().that(in(layer)).should().dependOnClassesThat(resideInAPackage("java.util.concurrent..")));
            check(noClasses()
                    .that(in(layer))
                    .should()
                    .dependOnClassesThat(DescribedPredicate.describe(
                            "threads",
                            type -> type.isEquivalentTo(Thread.class) || type.isEquivalentTo(ThreadLocal.class))));
            check(classes().that(in(layer)).should(readNoClockAndThrowNoDice()));
        }
    }

    private static ArchCondition<JavaClass> readNoClockAndThrowNoDice() {
        return new ArchCondition<>("read no clock and use no unseeded randomness") {
            @Override
            public void check(JavaClass type, ConditionEvents events) {
                for (JavaAccess<?> access : type.getAccessesFromSelf()) {
                    String target = access.getTargetOwner().getName() + "." + access.getName();
                    boolean noArguments = access.getTarget() instanceof CodeUnitCallTarget call
                            && call.getRawParameterTypes().isEmpty();
                    boolean impure = target.equals("java.lang.System.currentTimeMillis")
                            || target.equals("java.lang.System.nanoTime")
                            || target.equals("java.lang.Math.random")
                            || target.equals("java.lang.StrictMath.random")
                            || target.equals("java.util.UUID.randomUUID")
                            || target.startsWith("java.security.")
                            || (noArguments
                                    && (target.equals("java.util.Random.<init>")
                                            || target.equals("java.util.SplittableRandom.<init>")
                                            || target.equals("java.util.Date.<init>")));
                    events.add(new SimpleConditionEvent(type, !impure, access.getDescription()));
                }
                events.add(SimpleConditionEvent.satisfied(type, type.getName()));
            }
        };
    }

    @Test
    void everyPackageIsNullMarked() {
        Set<String> packages = new TreeSet<>();
        Set<String> marked = new TreeSet<>();
        for (JavaClass type : classes) {
            packages.add(type.getPackageName());
            if (type.getSimpleName().equals("package-info")
                    && type.isAnnotatedWith("org.jspecify.annotations.NullMarked")) {
                marked.add(type.getPackageName());
            }
        }
        assertThat(marked).isEqualTo(packages);
    }

    @Test
    void onlyTheRecordMachineChangesTheDecisionsInTheRecord() {
        JavaClass record = classes.get(INTERNAL + "lifecycle.disposable.ClusterRecord");
        Set<String> bookkeeping = Set.of("revision", "highMillis", "secret", "version", "logged", "backups", "pending");

        assertThat(record.getAccessesToSelf().stream()
                        .filter(access -> !bookkeeping.contains(access.getName()) && changesTarget(access))
                        .map(access -> access.getOriginOwner().getSimpleName())
                        .distinct())
                // LostRecord only fills a new record.
                .containsExactlyInAnyOrder("ClusterRecord", "RecordMachine", "LostRecord");
    }

    /** Recognizes assignments, methods without a result, and a change of a collection in the line that reads it. */
    private static boolean changesTarget(JavaAccess<?> access) {
        if (access instanceof JavaFieldAccess field) {
            JavaClass type = field.getTarget().getRawType();
            return field.getAccessType() == JavaFieldAccess.AccessType.SET
                    || access.getOrigin().getAccessesFromSelf().stream()
                            .anyMatch(call -> call.getLineNumber() == access.getLineNumber()
                                    && call.isDeclaredInLambda() == access.isDeclaredInLambda()
                                    && call.getTargetOwner().equals(type)
                                    && type.getPackageName().equals("java.util")
                                    && call.getName()
                                            .matches("add|(put|compute|replace).*|remove|removeIf|merge|clear"));
        }
        return access.getTarget().resolveMember().orElse(null) instanceof JavaCodeUnit unit
                && unit.isMethod()
                && unit.getRawReturnType().isEquivalentTo(void.class);
    }

    @Test
    void theLifeOfANodeIsPure() {
        String core = ".*\\.disposable\\.(LifecycleCore|Effect|RollCall|Silence|RecordMachine|RecoveryPlan)(\\$.*)?";
        check(classes().that().haveNameMatching(core).should(readNoClockAndThrowNoDice()));
        check(
                noClasses()
                        .that()
                        .haveNameMatching(core)
                        .should()
                        .accessClassesThat()
                        .haveNameMatching(
                                "java\\.(io|nio|net|util\\.concurrent(?!\\.TimeUnit)).*|.*(Environment|Store|Context|LocalNode|Thread|Logger)"));
    }
}
