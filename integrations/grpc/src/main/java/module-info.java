/** Name resolution and load balancing for grpc-java: {@link dev.grapevine.grpc.GrapevineNameResolverProvider}. */
module dev.grapevine.grpc {
    requires static org.jspecify;
    requires transitive dev.grapevine;
    requires transitive io.grpc;

    exports dev.grapevine.grpc;

    provides io.grpc.LoadBalancerProvider with
            dev.grapevine.grpc.RingLoadBalancerProvider;
}
