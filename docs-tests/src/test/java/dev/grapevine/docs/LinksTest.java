package dev.grapevine.docs;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks the links within the repository. {@link ExternalLinksIT} checks the others. */
class LinksTest {
    private static final Map<Path, Page> PAGES = Page.ALL.stream().collect(toMap(Page::path, page -> page));
    private static final Pattern PATH_OF_A_PAGE = Pattern.compile("\\bdocs/[\\w/-]+\\.md(#[\\w-]+)?");

    @Test
    void everyRelativeLinkResolves() {
        List<Link> links = Page.ALL.stream()
                .flatMap(Page::links)
                .filter(link -> !link.isExternal())
                .toList();

        assertThat(links).isNotEmpty();
        assertThat(links.stream().filter(link -> !resolves(link))).isEmpty();
    }

    @Test
    void everyPageThatCodeOrAScriptNamesExists() throws IOException {
        List<String> broken = new ArrayList<>();
        for (Path file : Repository.FILES) {
            if (PAGES.containsKey(file)) continue;
            // Any bytes are valid in this charset, so binary files need no special case.
            String content = Files.readString(Repository.ROOT.resolve(file), ISO_8859_1);
            if (!content.contains("docs/")) continue;
            for (Matcher path = PATH_OF_A_PAGE.matcher(content); path.find(); )
                if (!resolves(new Link(Path.of("README.md"), 0, path.group()))) broken.add(file + ": " + path.group());
        }
        assertThat(broken).isEmpty();
    }

    @Test
    void everyPageIsReachableFromTheIndex() {
        Set<Path> reached = new HashSet<>();
        visit(Path.of("docs", "README.md"), reached);

        assertThat(PAGES.keySet().stream().filter(page -> page.startsWith("docs") && !reached.contains(page)))
                .isEmpty();
    }

    @Test
    void theDocsHoldNoLogsOrRawResults() {
        assertThat(Repository.FILES.stream()
                        .filter(file -> file.startsWith("docs"))
                        .map(Path::toString))
                .noneMatch(file -> file.matches(".*\\.(txt|log|json|csv|tsv)"));
    }

    private static void visit(Path page, Set<Path> reached) {
        if (!PAGES.containsKey(page) || !reached.add(page)) return;
        PAGES.get(page).links().filter(link -> !link.isExternal()).forEach(link -> {
            visit(link.file(), reached);
            visit(link.file().resolve("README.md"), reached);
        });
    }

    private static boolean resolves(Link link) {
        Path target = Repository.ROOT.resolve(link.file()).normalize();
        if (!target.startsWith(Repository.ROOT) || !Files.exists(target)) return false;
        Page page = PAGES.get(link.file());
        return link.anchor().isEmpty() || (page != null && page.anchors().contains(link.anchor()));
    }
}
