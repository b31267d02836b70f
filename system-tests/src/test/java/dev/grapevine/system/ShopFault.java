package dev.grapevine.system;

import java.time.Duration;
import java.util.List;

/**
 * A fault of a {@link ShopCluster}, and its repair.
 *
 * @param alerts what it must fire, in the notation of {@link PrometheusServer#firing}
 */
record ShopFault(String name, Action inject, Action repair, List<String> alerts) {
    interface Action {
        void apply(ShopCluster cluster) throws Exception;
    }

    static final List<ShopFault> ALL = List.of(
            bug("quota-nearly-full", 1, "carts/90", "GrapevineQuotaNearlyFull"),
            bug("quota-full", 1, "carts/120", "GrapevineStateUnhealthy collection_full"),
            bug("stuck-listener", 1, "hang/listener", "GrapevineNodeUnhealthy listener_stalled"),
            bug("stuck-subscriber", 2, "hang/subscriber", "GrapevineTopicUnhealthy topic_stalled"),
            bug("stuck-handler", 3, "hang/handler", "GrapevineRpcUnhealthy rpc_failing"),
            bug("leaked-services", 2, "services", "GrapevineServiceUnhealthy service_not_registered"),
            bug("failing-check", 3, "failing-check", "GrapevineServiceDown"),
            bug("failing-job", 1, "corrupt-cart", "GrapevineCoordinationUnhealthy job_failing"),
            bug("abandoned-work", 1, "unpayable-cart", "GrapevineLockedWorkFailed"),
            missing("no-peers-file", "shop-1/peers", "GrapevineSeedsUnhealthy seeds_failing"),
            missing("no-denylist", "shop-3/denylist", "GrapevineCertificateUnhealthy tls_reload_failed"),
            missing("no-arbiter", "arbiter", "GrapevineArbiterUnhealthy arbiter_failing"),
            of(
                    "disk-full",
                    shell("cat /dev/zero >shop-2/volume/heap.hprof || true"),
                    shell("rm -f shop-2/volume/heap.hprof"),
                    "GrapevineDiskUnhealthy disk_failing"),
            of(
                    "certificate-expires",
                    cluster -> cluster.issue("shop-1", Duration.ofSeconds(70)),
                    cluster -> cluster.issue("shop-1", Duration.ofDays(90)),
                    "GrapevineCertificateUnhealthy certificate_expiring"),
            of(
                    "udp-blocked",
                    cluster -> cluster.drop(2, "udp"),
                    shell("shop-2/exec nft flush ruleset"),
                    "GrapevineNetworkUnhealthy udp_blocked"),
            of(
                    "partition",
                    cluster -> {
                        cluster.drop(3, "udp");
                        cluster.drop(3, "tcp");
                    },
                    shell("shop-3/exec nft flush ruleset"),
                    "GrapevineMembershipUnhealthy isolated",
                    "GrapevineCacheUnhealthy cache_unreliable",
                    "GrapevineRingUnhealthy ring_unavailable"),
            of("crash", shell("shop-1/kill"), shell("shop-1/start"), "GrapevineDown", "GrapevineMemberFailed"),
            of(
                    "node-closed",
                    cluster -> cluster.request(2, "POST", "/bugs/close"),
                    shell("shop-2/kill; shop-2/start"),
                    "GrapevineDown"),
            of(
                    "majority-and-arbiter-lost",
                    shell("mv arbiter arbiter.old; shop-2/kill; shop-3/kill"),
                    shell("mv arbiter.old arbiter; shop-2/start; shop-3/start"),
                    "GrapevineRingUnhealthy ring_unavailable"));

    private static ShopFault of(String name, Action inject, Action repair, String... alerts) {
        return new ShopFault(name, inject, repair, List.of(alerts));
    }

    private static ShopFault bug(String name, int host, String path, String alert) {
        return of(
                name,
                cluster -> cluster.request(host, "POST", "/bugs/" + path),
                cluster -> cluster.request(host, "DELETE", "/bugs"),
                alert);
    }

    private static ShopFault missing(String name, String file, String alert) {
        return of(name, shell("mv " + file + " " + file + ".old"), shell("mv " + file + ".old " + file), alert);
    }

    private static Action shell(String commands) {
        return cluster -> cluster.shell(commands);
    }

    @Override
    public String toString() {
        return name;
    }
}
