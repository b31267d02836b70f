package dev.grapevine.testkit.guarantees;

import dev.grapevine.Codec;
import dev.grapevine.NodeState;
import dev.grapevine.Service;
import dev.grapevine.ServiceRegistry;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Workload;
import java.util.Map;
import java.util.TreeMap;

/** Registers each process as an instance of one service, and keeps a value in its node state. */
@SuppressWarnings("FutureReturnValueIgnored") // the history has each outcome
final class ServiceWorkload implements Workload {
    private static final String SERVICE = "shop";

    record Register() {}

    record SetStatus(String value) {}

    /** The members on which the process finds the service, with the status of each. */
    record Found(Map<String, String> statuses) {}

    @Override
    public void start(Instance instance) {
        instance.call(new Register(), () -> instance.node().services().registerUntilRestart(Service.named(SERVICE)));
    }

    @Override
    public void step(Instance instance) {
        if (instance.random().nextInt(8) > 0) return;
        String value = instance.unique("v");
        instance.call(new SetStatus(value), () -> status(instance).put("status", value));
    }

    @Override
    public void finish(Instance instance) {
        Map<String, String> statuses = new TreeMap<>();
        for (ServiceRegistry.Instance found : instance.node().services().find(SERVICE))
            if (found.node().isLive())
                statuses.put(
                        found.node().name(),
                        status(instance).asMap(found.node().name()).getOrDefault("status", Values.ABSENT));
        instance.record(new Found(statuses));
    }

    private static NodeState<String> status(Instance instance) {
        return instance.node().state().nodeState("shop/", Codec.STRING);
    }
}
