import java.io.File;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassFileVersion;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Writes the classes of jars anew for archives of classes, with the same code and line numbers: {@code CLASSPATH JAR...}.
 * Needs Java 24.
 *
 * <p>The names of local variables go, since only a debugger reads them and they would stay in memory. Formats before
 * Java 6, such as picocli's, become that of Java 8: archives leave them out, and the JVM would read and verify these
 * classes one by one at each start.
 */
class LeanClassFiles {
    public static void main(String[] args) throws Exception {
        List<URL> path = new ArrayList<>();
        for (String jar : args[0].split(File.pathSeparator)) path.add(Path.of(jar).toUri().toURL());
        ClassFile format = ClassFile.of(
                ClassFile.DebugElementsOption.DROP_DEBUG,
                ClassFile.ConstantPoolSharingOption.NEW_POOL,
                ClassFile.StackMapsOption.GENERATE_STACK_MAPS,
                ClassFile.ClassHierarchyResolverOption.of(
                        ClassHierarchyResolver.ofResourceParsing(new URLClassLoader(path.toArray(URL[]::new)))
                                .cached()));
        ClassTransform newer = (builder, element) -> builder.with(
                element instanceof ClassFileVersion old && old.majorVersion() < ClassFile.JAVA_6_VERSION
                        ? ClassFileVersion.of(ClassFile.JAVA_8_VERSION, 0)
                        : element);
        for (String jar : List.of(args).subList(1, args.length))
            try (FileSystem files = FileSystems.newFileSystem(Path.of(jar));
                    Stream<Path> all = Files.walk(files.getPath("/"))) {
                for (Path file : all.filter(each -> each.toString().endsWith(".class")).toList()) {
                    ClassModel old = format.parse(Files.readAllBytes(file));
                    Files.write(file, format.transformClass(old, newer));
                }
            }
    }
}
