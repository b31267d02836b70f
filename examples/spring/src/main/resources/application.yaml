grapevine:
  cluster: ${GRAPEVINE_CLUSTER:shop} # the same for both services
  bind: ${GRAPEVINE_BIND:127.0.0.1:0}
  seeds: ${GRAPEVINE_SEEDS:} # for example shop-0:7946,shop-1:7946, or one name that resolves to all instances
  coordination: # only the order service uses it
    rate-limits.coupons: {permits: 3, period: 1d, fail-open: false}
shop:
  invoice-interval: 20s
  newsletter-cron: 0 0 9 * * MON
spring:
  cache.caffeine.spec: maximumSize=10000
  main.banner-mode: "off"
management:
  endpoints.web.exposure.include: health,metrics,grapevine
  endpoint.health:
    probes.enabled: true
    show-details: always
---
# Without an arbiter, the group needs a majority of its instances. With PostgreSQL or on Kubernetes, it has one.
spring.config.activate: {on-profile: "!postgres", on-cloud-platform: none}
grapevine.coordination.expected-members: 3
