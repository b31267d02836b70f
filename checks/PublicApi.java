import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Compares what the published modules export to everybody with the text files in api/, or rewrites those. Run it from the
 * root, after the compilation: java checks/PublicApi.java check|record
 */
final class PublicApi {
    private static final Pattern ARTIFACT = Pattern.compile("(?m)^  <artifactId>(.*)</artifactId>");
    private static final Pattern TYPE =
            Pattern.compile("(?ms)^(public [a-z ]*(?:class|interface) ([\\w.$]+)[^\\n]*) \\{\\R(.*?)^}");

    public static void main(String[] args) throws IOException {
        String bom = Files.readString(Path.of("integrations/bom/pom.xml"));
        boolean hasChanged = false;
        for (Path pom : files(Path.of(""), 3, file -> file.endsWith("pom.xml"))) {
            Matcher artifact = ARTIFACT.matcher(Files.readString(pom));
            if (!artifact.find() || !bom.contains("<artifactId>" + artifact.group(1) + "</artifactId><version>")) continue;
            Path baseline = Path.of("api", artifact.group(1) + ".txt");
            String api = describe(pom.resolveSibling("target/classes"));
            Files.createDirectories(baseline.getParent());
            if (args[0].equals("record")) Files.writeString(baseline, api);
            else hasChanged |= differs(baseline, api);
        }
        if (!hasChanged) return;
        System.err.println("[ERROR] The API has changed. If that is intended, run scripts/record-api and review the"
                + " difference. A removed line, or a new abstract method, breaks users and belongs in CHANGELOG.md.");
        System.exit(1);
    }

    private static boolean differs(Path baseline, String api) throws IOException {
        List<String> recorded = qualified(Files.exists(baseline) ? Files.readString(baseline) : "");
        List<String> built = qualified(api);
        for (String line : recorded)
            if (!built.contains(line)) System.err.println("[ERROR] " + baseline + ": removed: " + line);
        for (String line : built)
            if (!recorded.contains(line)) System.err.println("[ERROR] " + baseline + ": added: " + line);
        return !recorded.equals(built);
    }

    /** Returns the lines, with the declaration of its type before each member. */
    private static List<String> qualified(String api) {
        List<String> lines = new ArrayList<>();
        String type = "";
        for (String line : api.lines().filter(each -> !each.isEmpty()).toList())
            if (line.startsWith(" ")) lines.add(type + ": " + line.strip());
            else lines.add(type = line);
        return lines;
    }

    /** Returns each public type with its members, both sorted. Names from the JDK lose their package. */
    private static String describe(Path classes) throws IOException {
        Predicate<String> isExported = exportedPackages(classes);
        List<String> arguments = new ArrayList<>(List.of("-protected", "-constants"));
        for (Path file : files(classes, Integer.MAX_VALUE, each -> each.toString().endsWith(".class"))) {
            Path directory = classes.relativize(file.getParent());
            if (isExported.test(directory.toString().replaceAll("[/\\\\]", "."))) arguments.add(file.toString());
        }
        StringWriter listing = new StringWriter();
        PrintWriter out = new PrintWriter(listing);
        if (ToolProvider.findFirst("javap").orElseThrow().run(out, out, arguments.toArray(String[]::new)) != 0)
            throw new IllegalStateException("javap failed on " + classes + ": " + listing);
        Map<String, String> types = new TreeMap<>();
        for (Matcher type = TYPE.matcher(listing.toString()); type.find(); )
            types.put(
                    type.group(2),
                    Stream.concat(Stream.of(type.group(1)), type.group(3).lines().sorted())
                            .collect(Collectors.joining("\n", "", "\n")));
        return types.keySet().stream()
                .filter(type -> isReachable(type, types.keySet()))
                .map(types::get)
                .collect(Collectors.joining("\n"))
                .replaceAll("(?m)(?<=^|^  )public |\\bsynchronized |\\bjava\\.([a-z]+\\.)+|;$", "");
    }

    /** The members of a package-private interface are public in their class files. */
    private static boolean isReachable(String type, Set<String> publicTypes) {
        int nested = type.lastIndexOf('$');
        return publicTypes.contains(type) && (nested < 0 || isReachable(type.substring(0, nested), publicTypes));
    }

    private static Predicate<String> exportedPackages(Path classes) {
        if (!Files.exists(classes.resolve("module-info.class"))) return name -> true;
        Set<String> exported = ModuleFinder.of(classes).findAll().iterator().next().descriptor().exports().stream()
                .filter(export -> !export.isQualified())
                .map(ModuleDescriptor.Exports::source)
                .collect(Collectors.toSet());
        return exported::contains;
    }

    private static List<Path> files(Path directory, int depth, Predicate<Path> filter) throws IOException {
        try (Stream<Path> files = Files.find(directory, depth, (file, attributes) -> filter.test(file))) {
            return files.toList();
        }
    }
}
