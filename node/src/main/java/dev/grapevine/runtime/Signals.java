package dev.grapevine.runtime;

import java.lang.reflect.Proxy;

/**
 * Installs POSIX signal handlers through {@code sun.misc.Signal}, the JDK's only way to distinguish signals. Uses
 * reflection to avoid the compiler's warning about internal API.
 */
public final class Signals {
    private Signals() {}

    /**
     * Replaces the JVM's handler: runs {@code action} on a new thread each time the signal arrives.
     *
     * @param name without the SIG prefix, for example {@code INT}
     * @return false if the signal cannot be handled on this platform
     */
    public static boolean on(String name, Runnable action) {
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handler = Class.forName("sun.misc.SignalHandler");
            Object proxy = Proxy.newProxyInstance(
                    Signals.class.getClassLoader(), new Class<?>[] {handler}, (self, method, arguments) -> {
                        if (method.getName().equals("handle")) action.run();
                        return null;
                    });
            Object named = signal.getConstructor(String.class).newInstance(name);
            signal.getMethod("handle", signal, handler).invoke(null, named, proxy);
            return true;
        } catch (ReflectiveOperationException e) {
            return false;
        }
    }
}
