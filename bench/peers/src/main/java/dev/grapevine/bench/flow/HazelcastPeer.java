package dev.grapevine.bench.flow;

import com.hazelcast.config.Config;
import com.hazelcast.config.InMemoryFormat;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.replicatedmap.ReplicatedMap;
import com.hazelcast.topic.ITopic;
import org.jspecify.annotations.Nullable;

/** ITopic (in order, but not repaired after a broken connection) and ReplicatedMap, with default settings. */
final class HazelcastPeer implements Peer {
    private final HazelcastInstance instance;

    @SuppressWarnings("NullAway.Init") // set by subscribe
    private ITopic<byte[]> topic;

    @SuppressWarnings("NullAway.Init") // set by openMap
    private ReplicatedMap<String, byte[]> map;

    HazelcastPeer(int index) {
        Config config = new Config().setClusterName("flow");
        config.setProperty("hazelcast.logging.type", "none").setProperty("hazelcast.phone.home.enabled", "false");
        config.setProperty("hazelcast.wait.seconds.before.join", "0");
        config.getReplicatedMapConfig("flow").setInMemoryFormat(InMemoryFormat.OBJECT);
        config.getNetworkConfig().setPort(17_900 + index).setPortAutoIncrement(false);
        config.getNetworkConfig().getInterfaces().setEnabled(true).addInterface("127.0.0.1");
        JoinConfig join = config.getNetworkConfig().getJoin();
        join.getAutoDetectionConfig().setEnabled(false);
        join.getMulticastConfig().setEnabled(false);
        join.getTcpIpConfig().setEnabled(true).addMember("127.0.0.1:17900");
        instance = Hazelcast.newHazelcastInstance(config);
    }

    @Override
    public int members() {
        return instance.getCluster().getMembers().size();
    }

    @Override
    public void leave() {
        instance.shutdown();
    }

    @Override
    public void subscribe(Listener listener) {
        topic = instance.getTopic("flow");
        topic.addMessageListener(message -> listener.arrived(message.getMessageObject(), 0));
    }

    @Override
    public void publish(byte[] message) {
        topic.publishAsync(message);
    }

    @Override
    public void openMap() {
        map = instance.getReplicatedMap("flow");
    }

    @Override
    public int writers() {
        return 32;
    } // a ReplicatedMap has no asynchronous put

    @Override
    public void put(String key, byte[] value) {
        map.put(key, value);
    }

    @Override
    public byte @Nullable [] get(String key) {
        return map.get(key);
    }

    @Override
    public int entries() {
        return map.size();
    }
}
