package dev.grapevine.docs;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.commonmark.ext.gfm.tables.TablesExtension;
import org.commonmark.node.Code;
import org.commonmark.node.Heading;
import org.commonmark.node.HtmlBlock;
import org.commonmark.node.HtmlInline;
import org.commonmark.node.Image;
import org.commonmark.node.Node;
import org.commonmark.node.Text;
import org.commonmark.parser.IncludeSourceSpans;
import org.commonmark.parser.Parser;

/** A parsed Markdown file. Its path is relative to the repository. */
record Page(Path path, Node document) {
    private static final Pattern HTML_LINK = Pattern.compile("\\b(?:href|src|srcset)=\"([^\"]+)\"");
    private static final Parser PARSER = Parser.builder()
            .extensions(List.of(TablesExtension.create()))
            .includeSourceSpans(IncludeSourceSpans.BLOCKS_AND_INLINES)
            .build();

    static final List<Page> ALL = Repository.FILES.stream()
            .filter(file -> file.toString().endsWith(".md"))
            .map(file -> new Page(file, PARSER.parse(Repository.read(file))))
            .toList();

    <T extends Node> Stream<T> all(Class<T> type) {
        return descendants(document).filter(type::isInstance).map(type::cast);
    }

    /** Returns the links and images, also those in HTML. */
    Stream<Link> links() {
        return descendants(document)
                .flatMap(node -> destinations(node).map(destination -> new Link(path, lineOf(node), destination)));
    }

    /** Returns the anchors that GitHub gives the headings. */
    Set<String> anchors() {
        Set<String> anchors = new HashSet<>();
        all(Heading.class).forEach(heading -> {
            String anchor = textOf(heading)
                    .toLowerCase(Locale.ROOT)
                    .replaceAll("[^\\p{L}\\p{N} _-]", "")
                    .replace(' ', '-');
            String unique = anchor;
            for (int i = 1; !anchors.add(unique); i++) unique = anchor + "-" + i;
        });
        return anchors;
    }

    static int lineOf(Node node) {
        return node.getSourceSpans().isEmpty()
                ? lineOf(node.getParent())
                : node.getSourceSpans().getFirst().getLineIndex() + 1;
    }

    private static Stream<String> destinations(Node node) {
        return switch (node) {
            case org.commonmark.node.Link link -> Stream.of(link.getDestination());
            case Image image -> Stream.of(image.getDestination());
            case HtmlBlock html -> linksInHtml(html.getLiteral());
            case HtmlInline html -> linksInHtml(html.getLiteral());
            default -> Stream.empty();
        };
    }

    private static Stream<String> linksInHtml(String html) {
        return HTML_LINK.matcher(html).results().map(match -> match.group(1));
    }

    private static String textOf(Node parent) {
        StringBuilder result = new StringBuilder();
        descendants(parent).forEach(node -> {
            if (node instanceof Text text) result.append(text.getLiteral());
            if (node instanceof Code code) result.append(code.getLiteral());
        });
        return result.toString();
    }

    private static Stream<Node> descendants(Node parent) {
        List<Node> children = new ArrayList<>();
        for (Node child = parent.getFirstChild(); child != null; child = child.getNext()) children.add(child);
        return children.stream().flatMap(child -> Stream.concat(Stream.of(child), descendants(child)));
    }
}
