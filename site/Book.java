import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Writes the sources from which mdBook builds the site: the navigation, the pages, and a page for each other file or
 * folder that they link to. {@code scripts/site} runs it in the root of the repository, with the target folder.
 */
final class Book {
    private static final Path INDEX = Path.of("docs/README.md");
    private static final Pattern MUST_BE_LISTED =
            Pattern.compile("(docs/.*|[^/]*|examples/[^/]*/README|deploy/.*/README)\\.md");
    private static final Pattern ITEM = Pattern.compile("( *)[*-] (?:\\[(.+?)]\\(([^)#]+\\.md)\\).*|([^\\[]+))");
    private static final Pattern LINK = Pattern.compile("(?<=]\\(|]: |\\b(?:href|src|srcset)=\")[\\w./-]+(?=[#)\"\\s])");
    private static final Pattern NAME_IN_CODE = Pattern.compile("(?<=[.(<])[A-Za-z]+[a-z][A-Z]\\w+|\\b[A-Za-z]+[a-z][A-Z]\\w+(?=[.(<])");
    private static final Pattern PICTURE = Pattern.compile(".*\\.(png|svg|gif|jpg|webp)");

    private final Path out;
    private final StringBuilder summary = new StringBuilder();
    private final List<String> problems = new ArrayList<>();
    /** Where each file of the repository is in the book. */
    private final Map<Path, Path> places = new HashMap<>();
    /** The keys of {@link #places}, in the order in which they were found. */
    private final List<Path> files = new ArrayList<>();

    private Book(Path out) {
        this.out = out;
    }

    public static void main(String[] args) throws IOException {
        Book book = new Book(Path.of(args[0]));
        book.readNavigation();
        book.findUnlistedPages();
        book.writePages();
        book.problems.forEach(problem -> System.err.println("site: " + problem));
        if (!book.problems.isEmpty()) System.exit(1);
    }

    private void readNavigation() throws IOException {
        summary.append("[Grapevine](" + add(Path.of("README.md"), Path.of("index.md")) + ")\n");
        summary.append("[Where to start](" + add(INDEX, INDEX) + ")\n");
        // The navigation can link only to pages, so this one stands in until the Javadoc overwrites it.
        summary.append("[Javadoc](javadoc/index.md)\n");
        write(Path.of("javadoc/index.md"), "# Javadoc\n\nThe API reference of all classes and methods.\n");
        String heading = null;
        for (String line : Files.readAllLines(INDEX)) {
            if (line.startsWith("## ")) heading = "\n" + line.substring(1) + "\n\n";
            Matcher item = ITEM.matcher(line);
            if (heading == null || !item.matches()) continue;
            summary.append(heading).append(item.group(1));
            heading = "";
            if (item.group(4) != null) {
                summary.append("- [" + item.group(4).replaceAll("\\*\\*|:$", "") + "]()\n");
                continue;
            }
            Path page = INDEX.resolveSibling(item.group(3)).normalize();
            if (places.containsKey(page)) problems.add(INDEX + " lists " + page + " twice");
            else if (!Files.exists(page)) problems.add(INDEX + " lists " + page + ", which does not exist");
            else summary.append("- [" + item.group(2) + "](" + add(page, page) + ")\n");
        }
    }

    private void findUnlistedPages() throws IOException {
        for (String folder : List.of("", "docs", "examples", "deploy"))
            try (Stream<Path> all = Files.walk(Path.of(folder), folder.isEmpty() ? 1 : Integer.MAX_VALUE)) {
                all.filter(file -> MUST_BE_LISTED.matcher(file.toString()).matches() && !places.containsKey(file))
                        .forEach(page -> problems.add(page + " is not in the navigation: list it in " + INDEX));
            }
    }

    private void writePages() throws IOException {
        int listed = files.size();
        for (int i = 0; i < files.size(); i++) { // each page may add files
            Path file = files.get(i);
            if (isPicture(file)) Files.copy(file, target(file));
            else write(places.get(file), markdownOf(file));
        }
        summary.append("\n# Files\n\n- [Files that the pages link to]()\n");
        files.stream()
                .skip(listed)
                .filter(file -> !isPicture(file))
                .sorted()
                .forEach(file -> summary.append("    - [" + file.getFileName() + "](" + places.get(file) + ")\n"));
        write(Path.of("SUMMARY.md"), summary.toString());
    }

    private String markdownOf(Path file) throws IOException {
        String name = file.getFileName().toString();
        if (name.endsWith(".md")) return withSearchableNames(withLinksIntoTheBook(file, Files.readString(file)));
        String heading = "# " + name + "\n\nThis is `" + file + "` in the repository.\n\n";
        if (Files.isDirectory(file))
            try (Stream<Path> entries = Files.list(file)) {
                List<String> items = entries.map(Path::getFileName)
                        .filter(entry -> !entry.toString().equals("target"))
                        .sorted()
                        .map(entry -> "* [`" + entry + "`](" + name + "/" + entry + ")\n")
                        .toList();
                return heading + withLinksIntoTheBook(file, String.join("", items));
            }
        try {
            String language = name.substring(name.lastIndexOf('.') + 1);
            return heading + "~~~~~~" + language + "\n" + Files.readString(file).stripTrailing() + "\n~~~~~~\n";
        } catch (CharacterCodingException binary) {
            return heading + "It is not a text file.\n";
        }
    }

    /** The search splits text only at spaces, so it would not find the method in {@code builder.bind()}. */
    private static String withSearchableNames(String markdown) {
        StringBuilder page = new StringBuilder();
        for (String section : markdown.split("(?m)^(?=##+ )")) {
            List<String> names = NAME_IN_CODE.matcher(section).results().map(MatchResult::group).distinct().toList();
            page.append(section);
            if (!names.isEmpty()) page.append("\n\n<p hidden>" + String.join(" ", names) + "</p>\n\n");
        }
        return page.toString();
    }

    /** A link to a file that does not exist stays as it is, for the link checker to report. */
    private String withLinksIntoTheBook(Path page, String markdown) {
        Path folder = out.resolve(places.get(page)).getParent();
        return LINK.matcher(markdown).replaceAll(link -> {
            Path file = page.resolveSibling(link.group()).normalize();
            if (file.isAbsolute() || file.startsWith("..") || !Files.exists(file)) return link.group();
            return folder.relativize(out.resolve(placeOf(file))).toString();
        });
    }

    private Path placeOf(Path file) {
        if (places.containsKey(file)) return places.get(file);
        if (Files.exists(file.resolve("README.md"))) return placeOf(file.resolve("README.md"));
        return add(file, isPicture(file) ? file : Path.of("source", file + ".md"));
    }

    private static boolean isPicture(Path file) {
        return PICTURE.matcher(file.toString()).matches();
    }

    private Path add(Path file, Path place) {
        files.add(file);
        places.put(file, place);
        return place;
    }

    private void write(Path place, String text) throws IOException {
        Files.writeString(target(place), text);
    }

    private Path target(Path place) throws IOException {
        Files.createDirectories(out.resolve(place).getParent());
        return out.resolve(place);
    }
}
