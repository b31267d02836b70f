import com.sun.source.tree.AnnotationTree;
import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.Tree;
import com.sun.source.util.JavacTask;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.ToolProvider;

/**
 * Compares the tests in the sources with those in Maven's reports, and prints how many ran and how many were left out.
 * Run it from the root: java checks/CountTests.java short|all
 */
final class CountTests {
    private static final Pattern TEST_CASE = Pattern.compile(
            "<testcase name=\"(\\w*)[^\"]*\" classname=\"([\\w.]*)[^>]*>\\s*(?:<(skipped|failure|error))?");
    private static final Pattern TEST_ANNOTATION = Pattern.compile("@(\\w*Test|TestFactory|TestTemplate)\\b.*", Pattern.DOTALL);
    private static final Pattern LONG_RUN = Pattern.compile("@Tag\\(\"(long|nightly)\"\\)");

    private final Set<String> reported = new HashSet<>(); // methods, as CLASS#NAME
    private final List<String> leftOut = new ArrayList<>();
    private int longRuns;
    private int passed; // cases: a parameterized method has several
    private int failed;
    private int skipped;

    public static void main(String[] args) throws IOException {
        CountTests count = new CountTests();
        for (Path report : files(Path.of(""), 5, ".*/target/(surefire|failsafe)-reports/TEST-.*\\.xml")) count.read(report);
        List<Path> sources = new ArrayList<>();
        for (Path classes : files(Path.of(""), 4, ".*/target/test-classes"))
            sources.addAll(files(classes.getParent().resolveSibling("src"), Integer.MAX_VALUE, ".*/test/java/.*(Test|IT)\\.java"));
        for (CompilationUnitTree unit : parse(sources))
            for (Tree type : unit.getTypeDecls())
                if (type instanceof ClassTree test) count.scan(unit.getPackageName() + "." + test.getSimpleName(), test, false);
        System.exit(count.print(args[0].equals("all")) ? 0 : 1);
    }

    private void read(Path report) throws IOException {
        for (Matcher test = TEST_CASE.matcher(Files.readString(report)); test.find(); ) {
            reported.add(test.group(2) + "#" + test.group(1));
            if (test.group(3) == null) passed++;
            else if (test.group(3).equals("skipped")) skipped++;
            else failed++;
        }
    }

    private static Iterable<? extends CompilationUnitTree> parse(List<Path> sources) throws IOException {
        JavaCompiler javac = ToolProvider.getSystemJavaCompiler();
        var files = javac.getStandardFileManager(null, null, null).getJavaFileObjectsFromPaths(sources);
        return ((JavacTask) javac.getTask(null, null, null, List.of("-proc:none"), null, files)).parse();
    }

    private void scan(String topLevel, ClassTree type, boolean isInLongRun) {
        boolean isLongRun = isInLongRun || has(type.getModifiers().getAnnotations(), LONG_RUN);
        for (Tree member : type.getMembers()) {
            if (member instanceof ClassTree nested && has(nested.getModifiers().getAnnotations(), Pattern.compile("@Nested")))
                scan(topLevel, nested, isLongRun);
            if (!(member instanceof MethodTree method)) continue;
            List<? extends AnnotationTree> annotations = method.getModifiers().getAnnotations();
            String name = topLevel + "#" + method.getName();
            if (!has(annotations, TEST_ANNOTATION) || reported.contains(name)) continue;
            if (isLongRun || has(annotations, LONG_RUN)) longRuns++;
            else leftOut.add(name);
        }
    }

    private static boolean has(List<? extends AnnotationTree> annotations, Pattern pattern) {
        return annotations.stream().anyMatch(each -> pattern.matcher(each.toString()).matches());
    }

    /** Returns false if the full form has missed a test. */
    private boolean print(boolean isAll) {
        System.out.printf("Ran %,d test methods, with %,d cases.%n", reported.size(), passed + failed + skipped);
        if (isAll) leftOut.forEach(name -> System.out.println("NOT RUN, although it is no long run: " + name));
        else
            System.out.printf(
                    "Left out %,d that are slow or need other programs, and the static checks. To run those too: ./verify --all%n",
                    leftOut.size());
        System.out.printf("Left out %,d long runs. To list them: scripts/long-runs --list%n", longRuns);
        System.out.printf("%d passed, %d failed, %d skipped%n", passed, failed, skipped);
        return !isAll || leftOut.isEmpty();
    }

    private static List<Path> files(Path directory, int depth, String pattern) throws IOException {
        Pattern name = Pattern.compile(pattern);
        try (Stream<Path> files = Files.find(directory, depth, (file, attributes) -> name.matcher(file.toString()).matches())) {
            return files.toList();
        }
    }
}
