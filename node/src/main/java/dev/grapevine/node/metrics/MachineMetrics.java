package dev.grapevine.node.metrics;

import static dev.grapevine.node.metrics.LocalMeters.sample;

import dev.grapevine.Meters.Sample;
import dev.grapevine.Metric;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.ring.RingView;
import dev.grapevine.rumor.RumorProtocol;
import dev.grapevine.runtime.Driver;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.topic.TopicProtocol;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Reads the metrics that only the event loop may read, without hanging when the loop does. */
final class MachineMetrics {
    private static final long TIMEOUT_NANOS = 2_000_000_000L;

    private record Reading(long startNanos, Future<List<Sample>> samples) {}

    private final Driver driver;
    private final NodeMachine machine;
    private volatile List<Sample> last = List.of();
    private volatile Set<String> down = Set.of();
    private volatile @Nullable Reading overdue; // no other is queued behind it

    MachineMetrics(Driver driver, NodeMachine machine) {
        this.driver = driver;
        this.machine = machine;
    }

    /** Returns a new, modifiable list. */
    List<Sample> read() {
        Reading reading = overdue;
        if (reading == null || reading.samples.isDone())
            reading = new Reading(driver.nowNanos(), driver.readAsync(this::collect));
        List<Sample> samples = new ArrayList<>(await(reading));
        samples.add(sample(Metric.EVENT_LOOP_DELAY, (driver.nowNanos() - reading.startNanos) / 1e9));
        return samples;
    }

    Set<String> downMembers() {
        return down;
    }

    private List<Sample> await(Reading reading) {
        try {
            return reading.samples.get(reading.startNanos + TIMEOUT_NANOS - driver.nowNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            overdue = reading;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException e) {
            throw new IllegalStateException("cannot read the metrics", e);
        }
        return last;
    }

    private List<Sample> collect() {
        List<Sample> samples = new ArrayList<>();
        addMembership(samples);
        addBroadcasts(samples);
        addRings(samples);
        samples.add(sample(Metric.STATE_KEYS, machine.state().store().size()));
        samples.add(sample(Metric.STATE_TOMBSTONES, machine.state().store().tombstones()));
        samples.add(sample(Metric.STATE_LAG, machine.state().convergence().lagNanos() / 1e9));
        machine.sentBytes().forEach((protocol, bytes) -> samples.add(sample(Metric.SENT_BYTES, bytes, protocol)));
        machine.transport()
                .sentBytesByZone()
                .forEach((zone, bytes) -> samples.add(sample(Metric.ZONE_SENT_BYTES, bytes, zone)));
        for (Reason reason : Reason.values())
            samples.add(sample(Metric.PACKETS_BAD, machine.transport().badPackets(reason), LocalMeters.tag(reason)));
        last = samples;
        return samples;
    }

    private void addMembership(List<Sample> samples) {
        int[] members = new int[Status.values().length];
        Set<String> names = new HashSet<>();
        for (Member member : machine.membership().members()) {
            members[member.status().ordinal()]++;
            if (!member.isLive()) names.add(member.name());
        }
        down = names;
        for (Status status : Status.values())
            samples.add(sample(Metric.MEMBERS, members[status.ordinal()], LocalMeters.tag(status)));
        samples.add(sample(Metric.LOCAL_HEALTH, machine.membership().localHealth()));
    }

    private void addBroadcasts(List<Sample> samples) {
        RumorProtocol.Metrics rumors = machine.rumors().metrics();
        samples.add(sample(Metric.RUMORS_DELIVERED, rumors.deliveries()));
        samples.add(sample(Metric.RUMOR_PAYLOADS_IN, rumors.payloads()));
        TopicProtocol.Metrics topics = machine.topics().metrics();
        samples.add(sample(Metric.TOPIC_MESSAGES_PUBLISHED, topics.published()));
        samples.add(sample(Metric.TOPIC_MESSAGES_DELIVERED, topics.delivered()));
        samples.add(sample(Metric.TOPIC_MESSAGES_LOST, topics.lost()));
        samples.add(sample(Metric.TOPIC_PAYLOADS_OUT, topics.payloadsSent()));
        samples.add(sample(Metric.TOPIC_PAYLOADS_IN, topics.payloadsReceived()));
        samples.add(sample(Metric.TOPIC_CONTROL_OUT, topics.controlSent()));
    }

    private void addRings(List<Sample> samples) {
        for (RingView ring : machine.ringViews()) {
            if (ring.epoch() == 0) continue;
            long alive = ring.voters().stream()
                    .filter(voter -> machine.membership().member(voter) instanceof Member member && member.isLive())
                    .count();
            samples.add(sample(Metric.RING_VOTERS, ring.voters().size(), ring.ring()));
            samples.add(sample(Metric.RING_VOTERS_ALIVE, alive, ring.ring()));
            samples.add(sample(Metric.RING_QUORUM, ring.quorum(), ring.ring()));
        }
    }
}
