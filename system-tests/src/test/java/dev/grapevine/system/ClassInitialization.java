package dev.grapevine.system;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaCodeUnitReference;
import com.tngtech.archunit.core.domain.JavaConstructor;
import com.tngtech.archunit.core.domain.JavaMember;
import com.tngtech.archunit.core.domain.JavaModifier;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Finds classes whose initializations wait for each other (JVMS 5.5). Two threads that enter such a cycle at different classes
 * deadlock. It reads bytecode, because a bridge method that is in no source file counts as a default method.
 */
final class ClassInitialization {
    private final Map<JavaClass, List<JavaClass>> awaited = new HashMap<>();

    boolean isInCycle(JavaClass type) {
        return reachable(type, next -> awaited.computeIfAbsent(next, ClassInitialization::awaitedBy).stream())
                .contains(type);
    }

    private static List<JavaClass> awaitedBy(JavaClass type) {
        Stream<JavaClass> used = type.getStaticInitializer().stream()
                .flatMap(initializer ->
                        ClassInitialization.<JavaMember>reachable(initializer, ClassInitialization::usedBy).stream())
                .filter(member -> member instanceof JavaConstructor
                        || member.getModifiers().contains(JavaModifier.STATIC))
                .map(JavaMember::getOwner);
        return Stream.concat(used, initializedSupertypes(type))
                .filter(other ->
                        !other.equals(type) && !other.isAnonymousClass()) // no thread enters at an anonymous class
                .toList();
    }

    private static Stream<JavaClass> initializedSupertypes(JavaClass type) {
        if (type.isInterface()) return Stream.empty();
        return Stream.concat(
                type.getRawSuperclass().stream(),
                type.getAllRawInterfaces().stream().filter(ClassInitialization::hasDefaultMethod));
    }

    private static boolean hasDefaultMethod(JavaClass type) {
        return type.getMethods().stream()
                .map(JavaMember::getModifiers)
                .anyMatch(modifiers ->
                        !modifiers.contains(JavaModifier.ABSTRACT) && !modifiers.contains(JavaModifier.STATIC));
    }

    /** Leaves out lambdas and method references, which usually run later. */
    private static Stream<JavaMember> usedBy(JavaMember member) {
        if (!(member instanceof JavaCodeUnit code)) return Stream.empty();
        return code.getAccessesFromSelf().stream()
                .filter(access -> !access.isDeclaredInLambda() && !(access instanceof JavaCodeUnitReference))
                .map(JavaAccess::getTarget)
                .flatMap(target -> target.resolveMember().stream());
    }

    /** Returns what is one or more steps away. */
    private static <T> Set<T> reachable(T start, Function<T, Stream<T>> step) {
        Set<T> seen = new HashSet<>();
        Queue<T> queue = new ArrayDeque<>(List.of(start));
        while (!queue.isEmpty()) step.apply(queue.remove()).filter(seen::add).forEach(queue::add);
        return seen;
    }
}
