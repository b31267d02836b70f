import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/** Copies the classes that modular jars export to everybody into a directory: java PublicApi.java DIR JAR... */
final class PublicApi {
    private static final Pattern PUBLIC_TYPE = Pattern.compile("(?m)^public [a-z ]*(?:class|interface) ([\\w.$]+)");

    public static void main(String[] args) throws IOException {
        for (String jar : List.of(args).subList(1, args.length)) {
            try (ZipFile zip = new ZipFile(jar)) {
                Set<String> types = publicTypes(zip);
                for (String type : types) {
                    if (!isReachable(type, types)) continue;
                    String entry = type.replace('.', '/') + ".class";
                    Path target = Path.of(args[0], entry);
                    Files.createDirectories(target.getParent());
                    Files.copy(zip.getInputStream(zip.getEntry(entry)), target);
                }
            }
        }
    }

    /** The members of a package-private interface are public in their class files. */
    private static boolean isReachable(String type, Set<String> publicTypes) {
        int nested = type.lastIndexOf('$');
        return publicTypes.contains(type) && (nested < 0 || isReachable(type.substring(0, nested), publicTypes));
    }

    private static Set<String> publicTypes(ZipFile jar) {
        Set<String> packages = exportedPackages(Path.of(jar.getName()));
        List<String> arguments = new ArrayList<>(List.of("-public", "-cp", jar.getName()));
        jar.stream()
                .map(ZipEntry::getName)
                .filter(name -> name.endsWith(".class"))
                .map(name -> name.substring(0, name.length() - ".class".length()).replace('/', '.'))
                .filter(type -> packages.contains(type.substring(0, Math.max(0, type.lastIndexOf('.')))))
                .forEach(arguments::add);
        StringWriter listing = new StringWriter();
        PrintWriter out = new PrintWriter(listing);
        if (ToolProvider.findFirst("javap").orElseThrow().run(out, out, arguments.toArray(String[]::new)) != 0)
            throw new IllegalStateException("javap failed on " + jar.getName() + ": " + listing);
        return PUBLIC_TYPE.matcher(listing.toString()).results().map(match -> match.group(1)).collect(Collectors.toSet());
    }

    private static Set<String> exportedPackages(Path jar) {
        ModuleDescriptor module = ModuleFinder.of(jar).findAll().iterator().next().descriptor();
        if (module.isAutomatic()) return module.packages();
        return module.exports().stream()
                .filter(export -> !export.isQualified())
                .map(ModuleDescriptor.Exports::source)
                .collect(Collectors.toSet());
    }
}
