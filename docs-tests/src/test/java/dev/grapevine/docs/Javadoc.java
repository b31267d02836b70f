package dev.grapevine.docs;

import static java.util.stream.Collectors.joining;

import com.sun.source.doctree.DocCommentTree;
import com.sun.source.doctree.DocTree;
import com.sun.source.doctree.LinkTree;
import com.sun.source.doctree.LiteralTree;
import com.sun.source.doctree.ParamTree;
import com.sun.source.doctree.TextTree;
import com.sun.source.tree.ClassTree;
import com.sun.source.tree.Tree;
import com.sun.source.util.DocTrees;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreePath;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/** A declaration in a source file, and its Javadoc as Markdown. */
record Javadoc(DocTrees trees, TreePath path) {
    /** Returns the declaration of a top-level or nested class of a module. */
    static Javadoc of(String module, Class<?> type) throws IOException {
        if (type.getEnclosingClass() != null)
            return of(module, type.getEnclosingClass()).members().stream()
                    .filter(member -> member.tree() instanceof ClassTree nested
                            && nested.getSimpleName().contentEquals(type.getSimpleName()))
                    .findFirst()
                    .orElseThrow();
        String file = module + "/src/main/java/" + type.getName().replace('.', '/') + ".java";
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
            JavacTask task = (JavacTask) compiler.getTask(
                    null, files, null, null, null, files.getJavaFileObjects(Repository.ROOT.resolve(file)));
            TreePath unit = new TreePath(task.parse().iterator().next());
            Tree declaration = unit.getCompilationUnit().getTypeDecls().getFirst();
            return new Javadoc(DocTrees.instance(task), new TreePath(unit, declaration));
        }
    }

    Tree tree() {
        return path.getLeaf();
    }

    List<Javadoc> members() {
        return ((ClassTree) tree())
                .getMembers().stream()
                        .map(member -> new Javadoc(trees, new TreePath(path, member)))
                        .toList();
    }

    String body() {
        return markdown(comment().getFullBody());
    }

    Map<String, String> parameters() {
        Map<String, String> parameters = new LinkedHashMap<>();
        for (DocTree tag : comment().getBlockTags())
            if (tag instanceof ParamTree parameter)
                parameters.put(parameter.getName().toString(), markdown(parameter.getDescription()));
        return parameters;
    }

    private DocCommentTree comment() {
        return trees.getDocCommentTree(path);
    }

    private static String markdown(List<? extends DocTree> parts) {
        return parts.stream()
                .map(part -> switch (part) {
                    case TextTree text -> Markdown.escape(text.getBody());
                    case LiteralTree literal ->
                        Markdown.code(literal.getBody().getBody().strip());
                    case LinkTree link ->
                        Markdown.code(link.getReference()
                                .getSignature()
                                .replaceFirst("^#", "")
                                .replace('#', '.'));
                    default -> part.toString();
                })
                .collect(joining());
    }
}
