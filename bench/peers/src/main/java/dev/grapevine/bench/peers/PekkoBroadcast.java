package dev.grapevine.bench.peers;

import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;
import org.apache.pekko.cluster.pubsub.DistributedPubSub;
import org.apache.pekko.cluster.pubsub.DistributedPubSubMediator;
import org.apache.pekko.pattern.Patterns;

/** Pekko Cluster's distributed pub/sub, with the split brain resolver that its manual recommends. */
final class PekkoBroadcast implements BroadcastCluster {
    /** Receives the messages of one member. */
    static final class Subscriber extends AbstractActor {
        private final int member;
        private final Deliveries arrivals;

        Subscriber(int member, Deliveries arrivals) {
            this.member = member;
            this.arrivals = arrivals;
            ActorRef mediator = DistributedPubSub.get(getContext().getSystem()).mediator();
            mediator.tell(new DistributedPubSubMediator.Subscribe("bench", getSelf()), getSelf());
        }

        @Override
        public Receive createReceive() {
            return receiveBuilder()
                    .match(byte[].class, message -> arrivals.arrived(member, message))
                    .build();
        }
    }

    private static final int PORT = 25_520;

    private final List<ActorSystem> systems = new ArrayList<>();
    private final Deliveries arrivals;

    PekkoBroadcast(Deliveries arrivals) {
        this.arrivals = arrivals;
    }

    @Override
    public void add() {
        int member = systems.size();
        Map<String, Object> settings = Map.of(
                "pekko.loglevel", "OFF",
                "pekko.stdout-loglevel", "OFF",
                "pekko.actor.provider", "cluster",
                "pekko.remote.artery.canonical.hostname", "127.0.0.1",
                "pekko.remote.artery.canonical.port", PORT + member,
                "pekko.cluster.seed-nodes", List.of("pekko://bench@127.0.0.1:" + PORT),
                "pekko.cluster.jmx.multi-mbeans-in-same-jvm", "on",
                "pekko.cluster.downing-provider-class", "org.apache.pekko.cluster.sbr.SplitBrainResolverProvider",
                "pekko.coordinated-shutdown.run-by-actor-system-terminate", "off");
        ActorSystem system =
                ActorSystem.create("bench", ConfigFactory.parseMap(settings).withFallback(ConfigFactory.load()));
        system.actorOf(Props.create(Subscriber.class, () -> new Subscriber(member, arrivals)));
        systems.add(system);
    }

    @Override
    public int liveMembers(int member) {
        CurrentClusterState state = Cluster.get(systems.get(member)).state();
        int live = 0;
        for (var peer : state.getMembers()) if (!state.getUnreachable().contains(peer)) live++;
        return live;
    }

    /** Subscriptions spread by gossip, and a message reaches only the subscribers that its publisher knows. */
    @Override
    public void settle() throws Exception {
        for (ActorSystem system : systems) while (subscribers(system) < systems.size()) Thread.sleep(100);
    }

    private static int subscribers(ActorSystem system) throws Exception {
        ActorRef mediator = DistributedPubSub.get(system).mediator();
        Object count = Patterns.ask(mediator, DistributedPubSubMediator.Count$.MODULE$, Duration.ofSeconds(20))
                .toCompletableFuture()
                .get();
        return (Integer) count;
    }

    @Override
    public void publish(int member, byte[] message) {
        ActorRef mediator = DistributedPubSub.get(systems.get(member)).mediator();
        mediator.tell(new DistributedPubSubMediator.Publish("bench", message), ActorRef.noSender());
    }

    @Override
    public boolean kill(int member) {
        systems.get(member).terminate();
        return true;
    }
}
