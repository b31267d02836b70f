package dev.grapevine.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaFileObject;
import javax.tools.ToolProvider;
import org.commonmark.node.FencedCodeBlock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compiles every Java code block of every page against the real modules. {@link JavaSample} has the rules. */
class JavaSamplesTest {
    private static final List<JavaSample> SAMPLES = Page.ALL.stream()
            .flatMap(page -> page.all(FencedCodeBlock.class)
                    .filter(block -> block.getInfo().toLowerCase(Locale.ROOT).matches("java\\b.*"))
                    .map(block -> JavaSample.of(page.path(), block)))
            .toList();

    @Test
    @Tag("slow")
    void everySampleCompiles(@TempDir Path classes) {
        assertThat(SAMPLES).isNotEmpty();
        DiagnosticCollector<JavaFileObject> diagnostics = new DiagnosticCollector<>();
        List<String> options = List.of("--release", "21", "-proc:none", "-d", classes.toString());

        ToolProvider.getSystemJavaCompiler()
                .getTask(null, null, diagnostics, options, null, SAMPLES)
                .call();

        assertThat(diagnostics.getDiagnostics().stream()
                        .filter(diagnostic -> diagnostic.getKind() == Diagnostic.Kind.ERROR)
                        .map(JavaSamplesTest::describe))
                .isEmpty();
    }

    @Test
    void everyContextBelongsToAPageWithSamples() {
        assertThat(Repository.FILES.stream()
                        .filter(file -> file.startsWith(JavaSample.CONTEXTS) && !file.endsWith("all.txt")))
                .isSubsetOf(SAMPLES.stream()
                        .map(sample -> JavaSample.contextOf(sample.page()))
                        .toList());
    }

    private static String describe(Diagnostic<? extends JavaFileObject> error) {
        String location =
                error.getSource() instanceof JavaSample sample ? sample.locate(error.getLineNumber()) : "javac";
        return location + ": " + error.getMessage(Locale.ROOT);
    }
}
