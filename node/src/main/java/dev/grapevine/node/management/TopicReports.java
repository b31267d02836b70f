package dev.grapevine.node.management;

import dev.grapevine.management.Paging;
import dev.grapevine.management.TopicsReport;
import dev.grapevine.management.TopicsReport.TopicUse;
import dev.grapevine.node.listeners.ListenerRegistry;
import dev.grapevine.node.listeners.SubscriberQueue;
import dev.grapevine.node.members.MemberList;
import dev.grapevine.node.topic.PublishBuffer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Reports who uses which topic. Gossip carries only hashes of subscriptions, so all members are asked. */
record TopicReports(MemberList memberList, ListenerRegistry listeners, PublishBuffer buffer, PeerClient peers) {

    TopicsReport report(String topic, Paging paging) {
        var answers = peers.askLive(new PeerRequest.OwnTopics(topic, peers.perMember(paging)));
        PageCollector<TopicUse> page = new PageCollector<>(paging);
        for (TopicsReport answer : answers.values().values()) {
            page.endBefore(answer.next());
            for (TopicUse use : answer.topics()) page.add(PageCollector.position(use.topic(), use.member()), use);
        }
        return new TopicsReport(memberList.self(), page.items(), page.next(), answers.errors());
    }

    TopicsReport own(String topic, Paging paging) {
        Map<String, PublishBuffer.Progress> used = new HashMap<>();
        for (String name : listeners.topics()) used.put(name, new PublishBuffer.Progress(name, 0, 0));
        for (PublishBuffer.Progress progress : buffer.progress()) used.put(progress.topic(), progress);
        PageCollector<PublishBuffer.Progress> page = new PageCollector<>(paging);
        used.forEach((name, progress) -> {
            if (topic.isEmpty() || topic.equals(name))
                page.add(PageCollector.position(name, memberList.self()), progress);
        });
        return new TopicsReport(
                memberList.self(), page.items().stream().map(this::describe).toList(), page.next(), Map.of());
    }

    private TopicUse describe(PublishBuffer.Progress progress) {
        List<SubscriberQueue.Lag> lags = listeners.subscribersOf(progress.topic()).stream()
                .map(SubscriberQueue::lag)
                .toList();
        SubscriberQueue.Lag slowest = lags.stream()
                .max(Comparator.comparingLong(SubscriberQueue.Lag::nanos))
                .orElse(new SubscriberQueue.Lag(0, 0, false));
        return new TopicUse(
                progress.topic(),
                memberList.self(),
                lags.size(),
                slowest.messages(),
                slowest.nanos() / 1_000_000,
                lags.stream().anyMatch(SubscriberQueue.Lag::isPaused),
                progress.published(),
                progress.waitingBytes());
    }
}
