import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;

/**
 * Runs Error Prone and NullAway, which are on the class path, on each module whose class path Maven has written.
 * With the argument "main" it leaves out the tests.
 */
final class Analyze {
    /** The warnings that find bugs, which count as errors. The others are about style, and are off. */
    private static final String WARNINGS = """
            BigDecimalEquals BoxedPrimitiveEquality CatchAndPrintStackTrace CatchFail ClassCanBeStatic DefaultCharset
            EmptyCatch EqualsUnsafeCast FallThrough Finally FloatCast GetClassOnEnum HidingField
            InconsistentCapitalization InconsistentHashCode IncrementInForLoopAndHeader IntLongMath InvalidParam
            InvalidThrows IterableAndIterator LogicalAssignment MathAbsoluteNegative MissingCasesInEnumSwitch
            MissingOverride ModifiedButNotUsed ModifyCollectionInEnhancedForLoop MutablePublicArray
            NarrowingCompoundAssignment NonAtomicVolatileUpdate NonOverridingEquals NotJavadoc ObjectToString
            OrphanedFormatString ParameterName PrimitiveAtomicReference ReferenceEquality ReturnFromVoid
            ShortCircuitBoolean StreamResourceLeak StringCaseLocaleUsage SynchronizeOnNonFinalField ThreadLocalUsage
            ThreadPriorityCheck TypeEquals UnnecessaryAssignment UnsynchronizedOverridesSynchronized UnusedMethod
            UnusedNestedClass UnusedVariable WaitNotInLoop""";

    private static final String PLUGIN =
            "-Xplugin:ErrorProne -XepDisableAllWarnings " + WARNINGS.replaceAll("(\\w+)\\s*", "-Xep:$1:ERROR ");
    private static final String NULLAWAY = "-Xep:NullAway:ERROR -XepOpt:NullAway:AnnotatedPackages=dev.grapevine"
            + " -XepOpt:NullAway:JSpecifyMode=true"
            + " -XepOpt:NullAway:CustomInitializerAnnotations=org.openjdk.jmh.annotations.Setup";

    public static void main(String[] args) throws IOException {
        boolean withTests = !List.of(args).contains("main");
        boolean passed = true;
        try (Stream<Path> classPaths =
                Files.find(Path.of(""), 4, (file, attributes) -> file.endsWith("target/analysis.classpath"))) {
            for (Path classPath : classPaths.sorted().toList()) {
                Path module = classPath.toAbsolutePath().getParent().getParent();
                passed &= analyze(module, "src/main/java", NULLAWAY);
                if (withTests) passed &= analyze(module, "src/test/java", "-Xep:NullAway:OFF");
            }
        }
        System.exit(passed ? 0 : 1);
    }

    private static boolean analyze(Path module, String sources, String nullAway) throws IOException {
        if (!Files.isDirectory(module.resolve(sources))) return true;
        String classPath = module.resolve("target/classes")
                + File.pathSeparator
                + Files.readString(module.resolve("target/analysis.classpath"));
        List<String> arguments = new ArrayList<>(List.of(
                "--release=21",
                "--class-path=" + classPath,
                "--processor-path=" + System.getProperty("java.class.path"),
                "-proc:none",
                "--should-stop=ifError=FLOW",
                "--should-stop=ifNoError=FLOW", // writes no classes
                "-XDcompilePolicy=simple",
                "-XDaddTypeAnnotationsToSymbol=true",
                PLUGIN + nullAway));
        try (Stream<Path> files = Files.walk(module.resolve(sources))) {
            files.map(Path::toString)
                    .filter(file -> file.endsWith(".java") && !file.endsWith("module-info.java"))
                    .forEach(arguments::add);
        }
        ToolProvider javac = ToolProvider.findFirst("javac").orElseThrow();
        return javac.run(System.out, System.err, arguments.toArray(String[]::new)) == 0;
    }
}
