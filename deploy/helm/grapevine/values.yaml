# README.md describes each value.
image:
  repository: "" # required: where you pushed the image that scripts/dist builds
  tag: "" # defaults to the chart's appVersion
  digest: "" # such as sha256:..., in place of the tag
  pullPolicy: IfNotPresent
imagePullSecrets: []

nameOverride: ""
fullnameOverride: ""

# Required: the name of a Secret with the entries http-token, http-read-token and, without TLS, key.
existingSecret: ""

# Defaults to RELEASE.NAMESPACE.
cluster: ""

# More settings of the agent, nested as in grapevine.conf, such as {dns: {ttl: 5s}}.
settings: {}

# Mutual TLS between the agents, in place of the key. They share one certificate, and reload it when it is renewed.
certManager:
  enabled: false
  issuerRef: {} # such as {kind: ClusterIssuer, name: internal}; without a trust bundle it must fill in ca.crt
  duration: 2160h
  # A ConfigMap with the CAs to trust in place of ca.crt, such as the target of a Bundle of trust-manager.
  # It lets you rotate the CA in three steps, during which pods may restart; see docs/how-to/tls.md.
  trustBundle:
    configMap: ""
    key: ca.crt

networkPolicy:
  enabled: true
  clients: # who may use HTTP and DNS, including Prometheus; by default all pods of the cluster
    - namespaceSelector: {}
  members: [] # who may gossip, besides the agents

# A drain skips the pods of a DaemonSet, so this only restrains tools that evict them, such as a descheduler.
# Kubernetes takes neither a percentage nor maxUnavailable for a DaemonSet. 0 creates no budget.
podDisruptionBudget:
  minAvailable: 0

# For the Prometheus Operator.
podMonitor:
  enabled: false
  labels: {}

# A directory on each node that user 10001 or group 0 can write. Without it, the data directory ends with the pod.
dataHostPath: ""

resources:
  requests: {cpu: 50m, memory: 192Mi}
  limits: {memory: 512Mi}
priorityClassName: ""
nodeSelector: {}
tolerations: []
affinity: {}
podAnnotations: {}
podLabels: {}

serviceAccount:
  create: true
  name: "" # defaults to the name of the other objects
  annotations: {}
rbac:
  create: true # the Role that lets the agents list pods, and its binding

# These two meet the Pod Security Standard "restricted".
podSecurityContext:
  runAsNonRoot: true
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}

extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []
