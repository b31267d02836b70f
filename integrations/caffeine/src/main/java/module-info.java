/** Cluster-wide invalidation of local caches: {@link dev.grapevine.caffeine.ClusterCache}. */
module dev.grapevine.caffeine {
    requires static org.jspecify;
    requires transitive dev.grapevine;
    requires transitive com.github.benmanes.caffeine;
    requires org.slf4j;

    exports dev.grapevine.caffeine;
}
