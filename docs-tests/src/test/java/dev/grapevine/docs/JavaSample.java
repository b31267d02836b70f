package dev.grapevine.docs;

import com.sun.source.util.JavacTask;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;
import org.commonmark.node.FencedCodeBlock;
import org.commonmark.node.Node;

/**
 * A Java code block as a compilation unit, with the block's line numbers.
 *
 * <p>A block that starts with an import, perhaps after its package, and declares a top-level class or record is a whole file. It sees the other files
 * of its page, and the first if several have one name.
 *
 * <p>Any other block consists of statements or of class members. It gets its imports and free variables from {@code
 * samples/all.txt} and from the file that is named after its page, such as {@code samples/docs/how-to/grpc.txt}. {@code
 * { ... }} stands for a body.
 */
final class JavaSample extends SimpleJavaFileObject {
    static final Path CONTEXTS = Path.of("docs-tests", "src", "test", "resources", "samples");
    private static final Pattern IMPORT = Pattern.compile("(?m)^import .*;");
    private static final Pattern CLASS = Pattern.compile("(?m)^(?:public |final )*(?:class|record) (\\w+)");

    private final Path page;
    private final int fenceLine;
    private final String source;

    private JavaSample(Path page, int fenceLine, String className, String source) {
        this(page, fenceLine, className, source, false);
    }

    private JavaSample(Path page, int fenceLine, String className, String source, boolean isShared) {
        super(URI.create("sample:/" + page + "/" + fenceLine + "/" + className + ".java"), Kind.SOURCE);
        this.page = page;
        this.fenceLine = fenceLine;
        // Unless shared, a package of its own, since several samples may declare the same class.
        this.source = "package " + page.toString().replaceAll("\\W", "_") + (isShared ? "" : fenceLine) + "; " + source;
    }

    static JavaSample of(Path page, FencedCodeBlock block) {
        int line = Page.lineOf(block);
        String code = block.getLiteral()
                .replace("{ ... }", "{ throw new UnsupportedOperationException(); }")
                .replaceFirst("\\Apackage [\\w.]+;", "");
        Matcher declared = CLASS.matcher(code);
        if (code.stripLeading().startsWith("import ") && declared.find())
            return new JavaSample(page, line, declared.group(1), code, !isDeclaredBefore(block, declared.group(1)));

        String context = Repository.read(CONTEXTS.resolve("all.txt"));
        if (Files.exists(Repository.ROOT.resolve(contextOf(page)))) context += Repository.read(contextOf(page));
        StringBuilder head = new StringBuilder();
        IMPORT.matcher(context + code).results().forEach(match -> head.append(match.group()));
        head.append("class Sample extends Context { ");
        String body = IMPORT.matcher(code).replaceAll("");
        String tail = "} abstract class Context {" + IMPORT.matcher(context).replaceAll("") + "}";

        JavaSample statements =
                new JavaSample(page, line, "Sample", head + "void run() throws Exception { " + body + "}" + tail);
        if (statements.parses()) return statements;
        JavaSample members = new JavaSample(page, line, "Sample", head + body + tail);
        return members.parses() ? members : statements;
    }

    private static boolean isDeclaredBefore(FencedCodeBlock block, String name) {
        for (Node node = block.getPrevious(); node != null; node = node.getPrevious()) {
            if (!(node instanceof FencedCodeBlock earlier)) continue;
            Matcher declared = CLASS.matcher(earlier.getLiteral());
            if (declared.find() && declared.group(1).equals(name)) return true;
        }
        return false;
    }

    static Path contextOf(Path page) {
        return CONTEXTS.resolve(page.toString().replaceFirst("\\.md$", ".txt"));
    }

    Path page() {
        return page;
    }

    /** Returns the page and its line for a line of this source. An error in the context is reported after the block. */
    String locate(long line) {
        return page + ":" + (fenceLine + line);
    }

    @Override
    public String getCharContent(boolean ignoreEncodingErrors) {
        return source;
    }

    private boolean parses() {
        DiagnosticCollector<JavaFileObject> errors = new DiagnosticCollector<>();
        try {
            ((JavacTask) ToolProvider.getSystemJavaCompiler().getTask(null, null, errors, null, null, List.of(this)))
                    .parse();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return errors.getDiagnostics().isEmpty();
    }
}
