# Merged into your Deployment. Where both set a field, this file wins.
apiVersion: apps/v1
kind: Deployment
metadata: {name: NAME}
spec:
  strategy: # a new pod has the replicated state before an old one stops
    type: RollingUpdate
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  template:
    metadata:
      labels: {grapevine-cluster: NAME}
    spec:
      serviceAccountName: NAME-grapevine
      automountServiceAccountToken: true
      terminationGracePeriodSeconds: 60 # preStop, draining and the graceful leave
      containers:
        - name: FIRST
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: POD_CLUSTER, valueFrom: {fieldRef: {fieldPath: "metadata.labels['grapevine-cluster']"}}}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: NODE_ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
            - {name: GRAPEVINE_CLUSTER, value: "$(POD_CLUSTER).$(POD_NAMESPACE)"}
            - {name: GRAPEVINE_BIND, value: "[::]:7946"}
            - {name: GRAPEVINE_SEEDPROVIDER_KUBERNETES_LABELSELECTOR, value: "grapevine-cluster=$(POD_CLUSTER)"}
            - {name: GRAPEVINE_ENCRYPTION_KEY, valueFrom: {secretKeyRef: {name: NAME-grapevine, key: key}}}
          ports:
            - {name: gossip-udp, containerPort: 7946, protocol: UDP}
            - {name: gossip-tcp, containerPort: 7946, protocol: TCP}
          startupProbe:
            $patch: replace
            httpGet: {path: /actuator/health/liveness, port: http}
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe: # depends on no other pod
            $patch: replace
            httpGet: {path: /actuator/health/liveness, port: http}
          readinessProbe: # waits for the replicated state
            $patch: replace
            httpGet: {path: /actuator/health/readiness, port: http}
            periodSeconds: 5
          lifecycle:
            preStop: # lets clients learn that the pod is going before it closes its port
              $patch: replace
              sleep: {seconds: 5}
