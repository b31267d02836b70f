package dev.grapevine.jackson;

import com.fasterxml.jackson.annotation.JsonCreator;
import java.util.Arrays;
import java.util.Collection;
import java.util.stream.Stream;

/**
 * A mapper without Jackson's module for Kotlin met a Kotlin class. Jackson would report a missing constructor or, if all
 * properties have default values, could silently decode those.
 */
final class MissingKotlinModuleException extends IllegalStateException {
    private static final long serialVersionUID = 1;

    private MissingKotlinModuleException(String message) {
        super(message);
    }

    /**
     * Throws if the class needs the module and the mapper lacks it.
     *
     * @param introspectors the mapper's annotation introspectors, to which the module adds its own
     * @param group the Maven group of the module
     */
    static void check(Class<?> type, Collection<?> introspectors, String group) {
        if (!isKotlin(type) || hasCreator(type)) return;
        if (introspectors.stream().anyMatch(each -> each.getClass().getName().contains("Kotlin"))) return;
        throw new MissingKotlinModuleException(type.getName() + " is a Kotlin class: add " + group
                + ":jackson-module-kotlin, and register it if you pass a mapper");
    }

    private static boolean isKotlin(Class<?> type) {
        return Arrays.stream(type.getDeclaredAnnotations())
                .anyMatch(annotation -> annotation.annotationType().getName().equals("kotlin.Metadata"));
    }

    private static boolean hasCreator(Class<?> type) {
        return Stream.concat(Arrays.stream(type.getDeclaredConstructors()), Arrays.stream(type.getDeclaredMethods()))
                .anyMatch(member -> member.isAnnotationPresent(JsonCreator.class));
    }
}
