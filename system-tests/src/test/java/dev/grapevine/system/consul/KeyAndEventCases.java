package dev.grapevine.system.consul;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.util.List;
import java.util.UUID;
import tools.jackson.databind.JsonNode;

/** The key-value store and user events. */
final class KeyAndEventCases {
    private KeyAndEventCases() {}

    static void keys(Side side) throws IOException {
        for (String key : Side.words("t/b t/a t/d/e t/d/ t/B t/%C3%A4 tt")) side.put("kv/" + key, "v");
        side.put("kv/t/empty", "");
        for (String path : Side.words("""
                kv/t?keys kv/t/?keys&separator=/ kv/?keys&separator=/ kv/t/a?raw kv/t/empty?raw kv/none kv/none?recurse kv/none?keys
                kv/t/a?dc=dc2 kv/ kv/t//a""")) side.observe("GET " + path, brief(side.get(path)));
        side.observe("order of ?recurse", Side.each(side.get("kv/t?recurse").json(), "Key"));
        side.observe("?recurse&raw", side.get("kv/t?recurse&raw").summary());
        side.observeStatus("GET", "kv?recurse", "");
        side.observe("an empty value", side.get("kv/t/empty").json().at("/0/Value"));
        side.observe(
                "a missing key has an index", Long.parseLong(side.get("kv/none").index()) > 0);
        for (String write : List.of("another value", "an equal value")) {
            JsonNode before = side.get("kv/t/a").json().path(0);
            side.put("kv/t/a", "w");
            JsonNode after = side.get("kv/t/a").json().path(0);
            for (String index : List.of("CreateIndex", "ModifyIndex"))
                side.observe(index + " stays for " + write, before.path(index).equals(after.path(index)));
        }
        Side.Reply key = side.get("kv/t/a");
        side.observe(
                "a key's index is its ModifyIndex",
                key.index().equals(key.json().at("/0/ModifyIndex").toString()));
        side.observeStatus("PUT", "kv/t/b?dc=dc2", "remote");
        side.observe("the local value after that", side.get("kv/t/b?raw").text());
        side.put("kv/f?flags=18446744073709551615", "v");
        side.observe("the highest flags", side.get("kv/f").json().at("/0/Flags"));
        for (int size : List.of(60_000, 200_000, 512 * 1024))
            side.observe(
                    "a value of " + size + " bytes",
                    side.put("kv/big", "x".repeat(size)).status());
        side.observe("a value above 512 KiB is accepted", isAccepted(side, "x".repeat(512 * 1024 + 1)));
        for (int size : List.of(300, 2000))
            side.observe(
                    "a key of " + size + " letters",
                    side.put("kv/" + "k".repeat(size), "x").status());
        for (String path : List.of("kv/new?cas=0", "kv/t/a?cas=0"))
            side.observe("PUT " + path, brief(side.put(path, "v")));
        for (String path : List.of("kv/t/a?cas=0", "kv/none", "kv/"))
            side.observe("DELETE " + path, brief(side.send("DELETE", path, "", "")));
    }

    private static boolean isAccepted(Side side, String value) {
        try {
            return side.put("kv/big", value).status() == 200;
        } catch (IOException resetDuringTheUpload) {
            return false;
        }
    }

    private static String brief(Side.Reply reply) {
        if (reply.status() != 200) return String.valueOf(reply.status());
        return "200 " + (reply.json().isMissingNode() ? reply.text() : reply.json());
    }

    static void events(Side side) throws IOException {
        List<String> filters = Side.words("""
                none node=n1 node=^n node=other node=( service=web service=other service=web&tag=v1 service=web&tag=other tag=v1 dc=dc2""");
        for (int i = 0; i < filters.size(); i++)
            side.observeStatus("PUT", "event/fire/e" + i + "?" + filters.get(i), "x");
        side.observeStatus("PUT", "event/fire/", "");
        side.put("event/fire/last", "");
        await().atMost(Side.PATIENCE)
                .until(() -> side.get("event/list?name=last").json().size() == 1);
        for (int i = 0; i < filters.size(); i++)
            side.observe(
                    "copies of the event with " + filters.get(i),
                    side.get("event/list?name=e" + i).json().size());
        side.observe(
                "its filter is listed", side.get("event/list?name=e1").json().at("/0/NodeFilter"));
        Side.Reply last = side.get("event/list?name=last");
        side.observe("an empty payload", last.json().at("/0/Payload"));
        UUID id = UUID.fromString(last.json().at("/0/ID").asString());
        side.observe(
                "the index is made from the last ID",
                Long.parseUnsignedLong(last.index()) == (id.getMostSignificantBits() ^ id.getLeastSignificantBits()));
        side.observeStatus("GET", "event/list?index=17000000000000000000&wait=100ms", "");
        side.put("event/fire/unrelated", "");
        side.observe(
                "another name moves the index",
                !side.get("event/list?name=last&wait=1s&index=" + last.index())
                        .index()
                        .equals(last.index()));
    }
}
