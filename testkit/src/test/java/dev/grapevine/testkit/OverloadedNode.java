package dev.grapevine.testkit;

import dev.grapevine.Grapevine;
import dev.grapevine.RejectedException;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.runtime.Binding;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.Environment;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;

/** A member whose command queue fills up, which in a simulation it otherwise never does. */
final class OverloadedNode {
    private OverloadedNode() {}

    /** Adds a member whose queue is full while {@code isFull} holds. */
    static Grapevine addTo(SimulatedCluster cluster, BooleanSupplier isFull) {
        return addWithDriver(cluster, driver -> rejecting(driver, isFull));
    }

    /** Adds a member whose driver is wrapped. */
    static Grapevine addWithDriver(SimulatedCluster cluster, UnaryOperator<Driver> wrapper) {
        Deployment<Environment> environments = cluster.deploy(node -> Environment.current());
        Grapevine replaced = cluster.add();
        VirtualHost host = (VirtualHost) environments.on(replaced);
        replaced.kill();
        cluster.runFor(Duration.ofMillis(1));
        Environment environment = (name, bind, mode) -> proxy(Binding.class, (self, method, arguments) -> {
            Object result = method.invoke(host, arguments);
            return result instanceof Driver driver ? wrapper.apply(driver) : result;
        });
        return environment.start(
                () -> Grapevine.start(replaced.name(), cluster.node(0).address().toString()));
    }

    private static Driver rejecting(Driver driver, BooleanSupplier isFull) {
        return proxy(Driver.class, (self, method, arguments) -> switch (isFull.getAsBoolean() ? method.getName() : "") {
            case "command", "perform" ->
                method.isDefault()
                        ? InvocationHandler.invokeDefault(self, method, arguments)
                        : driver.failed(new RejectedException(RejectionReason.OVERLOADED, "full"));
            default -> method.invoke(driver, arguments);
        });
    }

    static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
