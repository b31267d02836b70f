package dev.grapevine.inspect.cassandra;

import org.jspecify.annotations.Nullable;

/**
 * How to log in to JMX or CQL.
 *
 * @param user null if the nodes require no login
 */
public record CassandraAccess(@Nullable String user, String password, boolean tls) {
    @Override
    public String toString() {
        return "CassandraAccess[user=" + user + ", tls=" + tls + "]";
    }
}
