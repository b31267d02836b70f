package dev.grapevine.system;

import static com.tngtech.archunit.base.DescribedPredicate.alwaysTrue;
import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.equivalentTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.methods;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.GeneralCodingRules.ACCESS_STANDARD_STREAMS;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.AccessTarget.CodeUnitCallTarget;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import dev.grapevine.Grapevine;
import dev.grapevine.Subscription;
import dev.grapevine.cli.Main;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.runtime.ExtensionHost;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Instant;
import java.time.temporal.TemporalAccessor;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the dependencies between modules and the purity of protocols, as docs/explanation/architecture.md states them. */
class ArchitectureTest {
    /** The modules that each module may depend on, by directory name. Every shipped module needs an entry. */
    private static final Map<String, Set<String>> ALLOWED_DEPENDENCIES = Map.ofEntries(
            entry("core", Set.of()),
            entry("node", Set.of("core")),
            entry("sim", Set.of("core")),
            entry("testkit", Set.of("core", "node", "sim", "coordination")),
            entry("coordination", Set.of("core", "node")),
            entry("caffeine", Set.of("core", "node")),
            entry("micrometer", Set.of("core", "node")),
            entry("opentelemetry", Set.of("core", "node")),
            entry("seeds", Set.of("core", "node")),
            entry("tls", Set.of("core", "node")),
            entry("serf", Set.of("core", "node")),
            entry("redis", Set.of("core", "node")),
            entry("cassandra", Set.of("core", "node")),
            entry("bitcoin", Set.of("core", "node")),
            entry("serf-agent", Set.of("core", "node", "serf")),
            entry("agent", Set.of("core", "node", "micrometer", "seeds", "tls")),
            entry("inspect", Set.of("core", "node", "agent", "serf", "redis", "cassandra", "bitcoin")),
            entry("examples", Set.of("core", "node", "coordination")),
            entry(
                    "cli",
                    Set.of(
                            "core",
                            "node",
                            "sim",
                            "testkit",
                            "caffeine",
                            "coordination",
                            "agent",
                            "inspect",
                            "tls",
                            "serf",
                            "serf-agent",
                            "redis",
                            "cassandra",
                            "bitcoin")));

    private static final List<String> MODULES =
            ALLOWED_DEPENDENCIES.keySet().stream().sorted().toList();
    private static final Pattern MODULE_OF_PATH = Pattern.compile("/([a-z-]+)/target/");

    private static final JavaClasses ALL = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .withImportOption(location -> !location.contains("-tests.jar"))
            .importPackages("dev.grapevine");

    private static final String API = "dev.grapevine";
    private static final String WIRING = "dev.grapevine.node";

    /** {@link Grapevine#builder} creates the wiring's builder. No other arrow leads from the API to an implementation. */
    private static final DescribedPredicate<Dependency> THE_BUILDER_CALL = describe(
            "Grapevine.builder",
            arrow -> arrow.getDescription()
                    .startsWith("Method <dev.grapevine.Grapevine.builder(java.lang.String)> calls constructor <"
                            + WIRING + ".NodeBuilder."));

    @Test
    void everyModuleIsChecked() {
        assertThat(ALL.stream().map(ArchitectureTest::moduleOf).distinct().sorted())
                .isEqualTo(MODULES);
    }

    @Test
    void aMethodThatAddsAListenerIsNamedAfterItsEvent() {
        methods()
                .that()
                .arePublic()
                .and()
                .haveRawReturnType(Subscription.class)
                .and()
                .areDeclaredInClassesThat()
                .resideOutsideOfPackage(WIRING + "..") // public there only for the other features
                .should()
                .haveNameMatching("on[A-Z].*|every")
                .check(ALL);
    }

    @ParameterizedTest
    @FieldSource("MODULES")
    void aModuleImportsOnlyItsAllowedDependencies(String module) {
        Set<String> allowed = ALLOWED_DEPENDENCIES.getOrDefault(module, Set.of());
        classes()
                .that(areIn(module))
                .should()
                .onlyDependOnClassesThat(describe(
                        "are in " + module + " or in " + allowed + " or third-party",
                        to -> !isOurs(to) || moduleOf(to).equals(module) || allowed.contains(moduleOf(to))))
                .check(ALL);
    }

    @ParameterizedTest
    @ValueSource(strings = {"core", "coordination", "serf", "redis", "cassandra", "bitcoin"})
    void aProtocolUsesOnlyThePurePartsOfTheJdk(String module) {
        classes()
                .that(arePure(module))
                .should()
                .onlyDependOnClassesThat(resideInAnyPackage("java..", "javax.crypto..", "org.jspecify..")
                        .or(arePure("core"))
                        .or(arePure(module))
                        .or(describe(
                                "match Serf's filters",
                                type -> module.equals("serf")
                                        && type.getPackageName().equals("com.google.re2j")))
                        .or(describe(
                                "unpack Cassandra's frames",
                                type -> module.equals("cassandra")
                                        && type.getPackageName().equals("net.jpountz.lz4"))))
                .check(ALL);
        noClasses()
                .that(arePure(module))
                .and()
                .doNotBelongToAnyOf(CoverageProbe.class, Limit.class) // their counts are atomic, and decide nothing
                .should()
                .dependOnClassesThat(resideInAnyPackage(
                                "java.net..",
                                "java.nio.channels..",
                                "java.nio.file..",
                                "java.util.logging..",
                                "java.util.concurrent..",
                                "java.util.prefs..")
                        .or(belongToAnyOf(
                                Thread.class, ThreadLocal.class, System.Logger.class, Runtime.class, Clock.class)))
                .because("a machine has no socket, thread, clock or logger")
                .check(ALL);
    }

    @ParameterizedTest
    @ValueSource(strings = {"core", "coordination", "serf", "redis", "cassandra", "bitcoin"})
    void aProtocolTakesTimeAndRandomNumbersAsArguments(String module) {
        noClasses()
                .that(arePure(module))
                .should()
                .callCodeUnitWhere(
                        describe("reads a clock or draws ambient randomness", call -> isAmbient(call.getTarget())))
                .because("a run must repeat from its seed")
                .check(ALL);
    }

    @Test
    void packagesHaveNoCycles() {
        slices().matching("dev.(**)")
                .should()
                .beFreeOfCycles()
                // Main registers every command, and the commands end with its exit codes.
                .ignoreDependency(describe("Main", from -> from.isEquivalentTo(Main.class)), alwaysTrue())
                // The one arrow that theApiReachesAnImplementationOnlyThroughTheBuilder allows.
                .ignoreDependency(equivalentTo(Grapevine.class), resideInAPackage(WIRING))
                .check(ALL);
    }

    @Test
    void theApiPackageHasOnlyPublicTypes() {
        classes()
                .that()
                .resideInAPackage(API)
                .and()
                .areTopLevelClasses()
                .and()
                .doNotHaveSimpleName("package-info")
                .should()
                .bePublic()
                .check(ALL);
    }

    @Test
    void theApiReachesAnImplementationOnlyThroughTheBuilder() {
        DescribedPredicate<JavaClass> isApi = resideInAnyPackage(API, API + ".tracing");
        assertThat(ALL.that(isApi).stream()
                        .flatMap(type -> type.getDirectDependenciesFromSelf().stream())
                        .filter(arrow -> areIn("node")
                                .and(not(isApi))
                                .or(resideInAPackage(API + ".management"))
                                .test(arrow.getTargetClass())))
                .singleElement()
                .matches(THE_BUILDER_CALL);
    }

    @Test
    void noFeatureKnowsTheWholeNode() {
        noClasses()
                .that()
                .resideInAPackage(WIRING + ".*..")
                .should()
                .dependOnClassesThat(
                        belongToAnyOf(Grapevine.class, ExtensionHost.class).or(resideInAPackage(WIRING)))
                .because("a feature is handed what it needs")
                .check(ALL);
    }

    @Test
    void onlyTheWiringAndOtherFeaturesUseAFeature() {
        noClasses()
                .that()
                .resideOutsideOfPackage(WIRING + "..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage(WIRING + ".*..")
                .check(ALL);
    }

    @Test
    void theInspectorsOfTwoSystemsShareOnlyTheModel() {
        slices().matching("dev.grapevine.inspect.(*)..")
                .should()
                .notDependOnEachOther()
                .ignoreDependency(resideInAnyPackage("..inspect.consul"), resideInAnyPackage("..inspect.serf"))
                .check(ALL);
    }

    @ParameterizedTest
    @ValueSource(strings = {"serf", "redis", "cassandra", "bitcoin"})
    void onlyTheInspectorOfASystemSpeaksItsProtocol(String system) {
        noClasses()
                .that(areIn("inspect"))
                .and()
                .resideOutsideOfPackages("..inspect." + system, system.equals("serf") ? "..inspect.consul" : "none")
                .should()
                .dependOnClassesThat(areIn(system))
                .check(ALL);
    }

    @Test
    void anInspectorNeitherParsesArgumentsNorPrints() {
        noClasses()
                .that(areIn("inspect"))
                .should()
                .dependOnClassesThat(resideInAnyPackage("picocli.."))
                .orShould(ACCESS_STANDARD_STREAMS)
                .check(ALL);
    }

    @Test
    void noPartOfReplicatedStateKnowsTheWholeAndItsStorageKnowsNoNetwork() {
        String state = "dev\\.grapevine\\.state\\.";
        classes()
                .that()
                .haveNameMatching(state + "(?!StateReplica).*")
                .should()
                .onlyDependOnClassesThat()
                .haveNameNotMatching(state + "StateReplica.*")
                .check(ALL);
        classes()
                .that()
                .haveNameMatching(
                        state
                                + "(StateStore|Entry|Origin|Sibling|Visible|Tombstone|LwwDeletes|Checkpoints|Expiry|Storage|StatePersister|StateLoader).*")
                .should()
                .onlyDependOnClassesThat()
                .haveNameNotMatching(".*\\.(Address|Outbox|StateMessage|Protocol).*")
                .check(ALL);
    }

    @Test
    void everyPackageIsNullMarkedAndDescribed() {
        Set<String> described = ALL.stream()
                .filter(type -> type.getSimpleName().equals("package-info"))
                .filter(type -> type.isAnnotatedWith("org.jspecify.annotations.NullMarked"))
                .map(JavaClass::getPackageName)
                .collect(java.util.stream.Collectors.toSet());
        assertThat(ALL.stream()
                        .map(JavaClass::getPackageName)
                        .filter(name -> name.startsWith("dev.grapevine"))
                        .distinct())
                .isSubsetOf(described);
    }

    private static boolean isAmbient(CodeUnitCallTarget target) {
        JavaClass owner = target.getOwner();
        String name = target.getName();
        boolean noArguments = target.getRawParameterTypes().isEmpty();
        if (owner.isEquivalentTo(System.class))
            return Set.of("nanoTime", "currentTimeMillis", "getenv").contains(name);
        if (owner.isEquivalentTo(Math.class) || owner.isEquivalentTo(StrictMath.class)) return name.equals("random");
        if (owner.isEquivalentTo(UUID.class)) return name.equals("randomUUID");
        if (owner.isEquivalentTo(Collections.class)) // the overload without a Random uses a global one
        return name.equals("shuffle") && target.getRawParameterTypes().size() == 1;
        if (owner.isEquivalentTo(RandomGenerator.class)) return name.equals("of") || name.equals("getDefault");
        if (owner.isEquivalentTo(RandomGeneratorFactory.class)) return name.equals("create") && noArguments;
        if (owner.isEquivalentTo(Random.class) || owner.isEquivalentTo(SplittableRandom.class))
            return name.equals("<init>") && noArguments;
        if (owner.isAssignableTo(SecureRandom.class)) return name.equals("<init>") || name.startsWith("getInstance");
        return name.equals("now")
                && (owner.isEquivalentTo(Instant.class) || owner.isAssignableTo(TemporalAccessor.class));
    }

    private static DescribedPredicate<JavaClass> areIn(String module) {
        return describe(
                "are in module " + module,
                type -> isOurs(type) && moduleOf(type).equals(module));
    }

    /** Everything in a protocol module is pure, except its package {@code node}, which runs the machine on sockets. */
    private static DescribedPredicate<JavaClass> arePure(String module) {
        if (module.equals("coordination")) return resideInAnyPackage("dev.grapevine.coordination.engine");
        return areIn(module)
                .and(describe(
                        "are outside its package node",
                        type -> !type.getPackageName().endsWith(".node")));
    }

    private static boolean isOurs(JavaClass type) {
        return type.getPackageName().startsWith("dev.grapevine");
    }

    /** Returns the directory name of the module that contains {@code type}. */
    private static String moduleOf(JavaClass type) {
        JavaClass named = type.isArray() ? type.getBaseComponentType() : type;
        String path = named.getSource()
                .orElseThrow(() -> new IllegalStateException(type + " has no source"))
                .getUri()
                .toString();
        Matcher directory = MODULE_OF_PATH.matcher(path);
        if (!directory.find()) throw new IllegalStateException(path + " is in no module of this build");
        return directory.group(1);
    }

    @Test
    void classInitializationCannotDeadlock() {
        assertThat(ALL.stream()
                        .filter(new ClassInitialization()::isInCycle)
                        .map(JavaClass::getName)
                        .sorted())
                .isEmpty();
    }
}
