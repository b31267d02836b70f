package dev.grapevine.runtime;

import java.lang.reflect.Proxy;

/**
 * Handles signals of the operating system through {@code sun.misc.Signal}: the JDK has no other way to tell SIGINT from
 * SIGTERM. It uses reflection, because the class is no public API and compilers warn about it.
 */
public final class Signals {
    private Signals() {}

    /**
     * Runs {@code action} on its own thread whenever the signal comes, instead of the JVM's handler.
     *
     * @param name without the leading SIG, for example {@code INT}
     * @return false if that is impossible here, and the signal keeps its old effect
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
        } catch (ReflectiveOperationException unknown) {
            return false;
        }
    }
}
