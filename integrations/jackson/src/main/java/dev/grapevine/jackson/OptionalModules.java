package dev.grapevine.jackson;

import java.util.ArrayList;
import java.util.List;

/**
 * Finds Jackson's modules by name. Jackson's own search would add whatever is on the class path, and so make the bytes
 * depend on it.
 */
final class OptionalModules {
    private OptionalModules() {}

    /** Returns an instance of each of these classes that is there. */
    static <M> List<M> create(Class<M> kind, String... classNames) {
        List<M> modules = new ArrayList<>();
        for (String name : classNames)
            try {
                modules.add(
                        Class.forName(name).asSubclass(kind).getConstructor().newInstance());
            } catch (ClassNotFoundException absent) {
                // Only a value that needs it fails.
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException("cannot create " + name, e);
            }
        return modules;
    }
}
