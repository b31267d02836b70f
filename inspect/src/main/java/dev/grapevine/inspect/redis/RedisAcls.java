package dev.grapevine.inspect.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.inspect.Condition;
import dev.grapevine.inspect.MemberNames;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.exceptions.JedisDataException;

/**
 * Checks that all servers have the same users. Redis does not replicate them, so a client can be refused after a failover or
 * a move of its slot. The rules contain password hashes, so only a fingerprint is kept, and only names are reported.
 */
record RedisAcls(RedisTopology cluster, Condition.Builder acls) {
    /** Returns a fingerprint of each enabled user, by name; null if this user may not ask. */
    static @Nullable Map<String, Long> read(Jedis jedis, String version) {
        Map<String, Long> users = new HashMap<>();
        try {
            if (!(jedis.sendCommand(Protocol.Command.ACL, "LIST") instanceof List<?> lines)) return null;
            for (Object line : lines) {
                if (!(line instanceof byte[] text)) return null;
                List<String> words = List.of(new String(text, UTF_8).split(" "));
                if (words.size() > 2 && words.get(2).equals("on"))
                    users.put(words.get(1), fingerprint(words.subList(3, words.size()), version));
            }
            return users;
        } catch (JedisDataException e) {
            return null;
        }
    }

    /**
     * Ignores the order of the rules, unless it has a meaning. Up to 7.0, Redis lists their effect, in an order that differs
     * between processes. Later it lists them as they were given, and a denial overrides the grants before it, or the reverse.
     */
    private static long fingerprint(List<String> rules, String version) {
        boolean isOrdered = !version.matches("|6\\..*|7\\.0\\..*");
        List<String> keyed = new ArrayList<>();
        int group = 0;
        char sign = ' ';
        for (String word : rules) {
            if (word.endsWith("sanitize-payload")) continue; // depends on how the user was created
            if (word.startsWith("(")) group++; // a selector
            if (isOrdered && word.matches("[-+].*") && word.charAt(0) != sign) {
                sign = word.charAt(0);
                group++;
            }
            keyed.add(group + ":" + word.replaceAll("^\\(|\\)$", ""));
        }
        keyed.sort(null);
        return UUID.nameUUIDFromBytes(String.join(" ", keyed).getBytes(UTF_8)).getLeastSignificantBits();
    }

    void check() {
        List<RedisNodeLine> servers = cluster.servers();
        if (servers.size() == 1) {
            acls.verified("there is only one server");
            return;
        }
        RedisNodeLine first = null;
        for (RedisNodeLine server : servers) {
            if (!cluster.responds(server)) {
                if (cluster.errorOf(server).isLoginRefused())
                    acls.degraded(server.name() + " refuses the login that other servers accept");
                else acls.notObserved("only a server that responds shows its users");
            } else if (cluster.replyOf(server).users() == null)
                acls.notObserved("this user may not compare the servers' users: grant +acl|list, or use --ignore acls");
            else if (first == null) first = server;
            else compare(first, server);
        }
    }

    private void compare(RedisNodeLine one, RedisNodeLine other) {
        Map<String, Long> ones = Objects.requireNonNull(cluster.replyOf(one).users());
        Map<String, Long> others = Objects.requireNonNull(cluster.replyOf(other).users());
        Set<String> differing = new TreeSet<>(ones.keySet());
        differing.addAll(others.keySet());
        differing.removeIf(user -> Objects.equals(ones.get(user), others.get(user)));
        String clause = "ACL LIST differs between " + one.name() + " and " + other.name() + " for the user"
                + (differing.size() == 1 ? " " : "s ") + MemberNames.abbreviate(List.copyOf(differing));
        if (differing.isEmpty()) acls.verified("ACL LIST is the same everywhere");
        else if (versionOf(one).equals(versionOf(other)) || !ones.keySet().equals(others.keySet()))
            acls.degraded(clause);
        else acls.notObserved(clause + ", but their versions may word the same rules differently");
    }

    private String versionOf(RedisNodeLine server) {
        RedisReply reply = cluster.replyOf(server);
        return reply.field("redis_version") + " " + reply.field("valkey_version");
    }
}
