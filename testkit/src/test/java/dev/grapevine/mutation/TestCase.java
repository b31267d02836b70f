package dev.grapevine.mutation;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.platform.commons.annotation.Testable;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.discovery.DiscoverySelectors;

/**
 * A test method, or one invocation of a parameterized one.
 *
 * @param invocation counts from 1; 0 for a whole method
 * @param seconds what it took in the last build
 * @param forSurvivors whether it is tagged {@code mutation}: written to kill a survivor of this very sample
 */
record TestCase(String name, DiscoverySelector selector, int invocation, double seconds, boolean forSurvivors) {
    private static final double UNKNOWN_SECONDS = 5;
    private static final Pattern REPORTED = Pattern.compile(
            "<testcase name=\"(\\w+)[^\"]*?(?:\\[(\\d+)])?\" classname=\"([^\"]+)\" time=\"([\\d.]+)\"");

    /** Returns the deterministic tests among the classes, the fastest first according to Surefire's reports. */
    static List<TestCase> of(List<Class<?>> classes, Path reports) throws IOException {
        Map<String, Map<Integer, Double>> times = times(reports);
        List<TestCase> tests = new ArrayList<>();
        for (Class<?> type : classes) {
            if (!type.getName().matches("[\\w.]+(?<!Fuzz)Test")) {
                continue;
            }
            for (Method method : type.getDeclaredMethods()) {
                if (!AnnotationSupport.isAnnotated(method, Testable.class) || hasTag(method, "long")) {
                    continue;
                }
                var whole = DiscoverySelectors.selectMethod(type, method);
                String name = type.getName() + "." + method.getName();
                times.getOrDefault(name, Map.of(0, UNKNOWN_SECONDS))
                        .forEach((invocation, seconds) -> tests.add(new TestCase(
                                invocation == 0 ? name : name + "[" + invocation + "]",
                                invocation == 0 ? whole : DiscoverySelectors.selectIteration(whole, invocation - 1),
                                invocation,
                                seconds,
                                hasTag(method, "mutation"))));
            }
        }
        tests.sort(Comparator.comparing(TestCase::forSurvivors)
                .thenComparing(test -> test.seconds * Math.max(1, test.invocation)) // a further seed seldom kills more
                .thenComparing(TestCase::name));
        return tests;
    }

    private static boolean hasTag(Method method, String tag) {
        return Stream.of(
                        method.getAnnotationsByType(Tag.class),
                        method.getDeclaringClass().getAnnotationsByType(Tag.class))
                .flatMap(Stream::of)
                .anyMatch(found -> found.value().equals(tag));
    }

    /** Returns the seconds by method and invocation, which is 0 for a plain test. */
    private static Map<String, Map<Integer, Double>> times(Path reports) throws IOException {
        Map<String, Map<Integer, Double>> times = new TreeMap<>();
        try (Stream<Path> files = Files.list(reports)) {
            for (Path file : files.toList()) {
                Matcher test = REPORTED.matcher(Files.readString(file));
                while (test.find()) {
                    times.computeIfAbsent(test.group(3) + "." + test.group(1), name -> new TreeMap<>())
                            .merge(
                                    test.group(2) == null ? 0 : Integer.parseInt(test.group(2)),
                                    Double.parseDouble(test.group(4)),
                                    Double::sum);
                }
            }
        }
        return times;
    }
}
