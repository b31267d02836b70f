package dev.grapevine.bench.peers;

import com.hazelcast.cluster.Member;
import com.hazelcast.config.Config;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.core.IExecutorService;
import com.hazelcast.nio.ObjectDataInput;
import com.hazelcast.nio.ObjectDataOutput;
import com.hazelcast.nio.serialization.IdentifiedDataSerializable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;

/** Hazelcast's executor, with the serialization that its manual recommends for speed. */
final class HazelcastRpc implements RpcCluster {
    /** Runs on the target member. */
    static final class Echo implements Callable<byte[]>, IdentifiedDataSerializable {
        private byte[] payload = {};

        @Override
        public byte[] call() {
            return payload;
        }

        @Override
        public int getFactoryId() {
            return 1;
        }

        @Override
        public int getClassId() {
            return 1;
        }

        @Override
        public void writeData(ObjectDataOutput out) throws IOException {
            out.writeByteArray(payload);
        }

        @Override
        public void readData(ObjectDataInput in) throws IOException {
            payload = Objects.requireNonNull(in.readByteArray());
        }
    }

    private final List<HazelcastInstance> instances = new ArrayList<>();
    private final List<IExecutorService> executors = new ArrayList<>();
    private final List<Member> members = new ArrayList<>();

    HazelcastRpc(int members) {
        for (int i = 0; i < members; i++) {
            Config config = new Config().setClusterName("bench");
            config.setProperty("hazelcast.logging.type", "none").setProperty("hazelcast.phone.home.enabled", "false");
            config.getSerializationConfig().addDataSerializableFactory(1, id -> new Echo());
            config.getNetworkConfig().setPort(5801).setPortAutoIncrement(true);
            config.getNetworkConfig().getInterfaces().setEnabled(true).addInterface("127.0.0.1");
            JoinConfig join = config.getNetworkConfig().getJoin();
            join.getAutoDetectionConfig().setEnabled(false);
            join.getMulticastConfig().setEnabled(false);
            join.getTcpIpConfig().setEnabled(true).addMember("127.0.0.1:5801");
            HazelcastInstance instance = Hazelcast.newHazelcastInstance(config);
            instances.add(instance);
            executors.add(instance.getExecutorService("bench"));
            this.members.add(instance.getCluster().getLocalMember());
        }
        if (instances.getLast().getCluster().getMembers().size() != members)
            throw new IllegalStateException("Hazelcast's members did not find each other");
    }

    @Override
    public byte[] request(int from, int to, byte[] payload) throws Exception {
        Echo echo = new Echo();
        echo.payload = payload;
        return executors.get(from).submitToMember(echo, members.get(to)).get();
    }

    @Override
    public void close() {
        instances.forEach(HazelcastInstance::shutdown);
    }
}
