spring.application.name: flags
grapevine:
  bind: ${GRAPEVINE_BIND:127.0.0.1:0}
  seeds: ${GRAPEVINE_SEEDS:} # for example flags-0:7946,flags-1:7946, or one name that resolves to all instances
management:
  endpoints.web.exposure.include: health,metrics,grapevine
  endpoint.health:
    probes.enabled: true
    show-details: always
