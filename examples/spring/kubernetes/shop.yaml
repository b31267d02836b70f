# The shop of examples/spring on Kubernetes 1.30 or newer. See docs/how-to/kubernetes.md
apiVersion: v1
kind: ServiceAccount
metadata: {name: shop}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: shop}
rules:
  - {apiGroups: [""], resources: [pods], verbs: [list]} # the seeds
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, patch]} # the arbiter
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: shop}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: shop}
subjects:
  - {kind: ServiceAccount, name: shop}
---
apiVersion: v1
kind: Service
metadata:
  name: storefront # for customers; the storefront finds the order service without Kubernetes
  labels: {app: shop}
spec:
  selector: {app: shop, service: storefront}
  ports:
    - {name: http, port: 80, targetPort: http, appProtocol: http}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: storefront
spec:
  maxUnavailable: 1 # when nodes are drained
  selector:
    matchLabels: {app: shop, service: storefront}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: storefront
  labels: {app: shop, service: storefront}
spec:
  replicas: 2
  selector:
    matchLabels: {app: shop, service: storefront}
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0} # a new pod syncs before an old one stops
  template:
    metadata:
      labels: {app: shop, service: storefront}
    spec:
      serviceAccountName: shop
      terminationGracePeriodSeconds: 60 # preStop, draining and the graceful leave
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: storefront
          image: registry.example.org/shop:1
          args: [storefront]
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: NODE_ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
            - {name: GRAPEVINE_CLUSTER, value: "shop.$(POD_NAMESPACE)"} # staging never merges with production
            - {name: GRAPEVINE_BIND, value: "[::]:7946"} # all address families of the pod, also if that is only IPv4
            - {name: GRAPEVINE_SEEDPROVIDER_KUBERNETES_LABELSELECTOR, value: app=shop}
            - name: GRAPEVINE_ENCRYPTION_KEY
              valueFrom:
                secretKeyRef: {name: shop, key: grapevine-key}
          ports:
            - {name: http, containerPort: 8080}
            - {name: gossip-udp, containerPort: 7946, protocol: UDP}
            - {name: gossip-tcp, containerPort: 7946, protocol: TCP}
          startupProbe: # up to two minutes for a slow start
            httpGet: {path: /actuator/health/liveness, port: http}
            periodSeconds: 2
            failureThreshold: 60
          readinessProbe: # waits for the initial sync
            httpGet: {path: /actuator/health/readiness, port: http}
            periodSeconds: 5
          livenessProbe: # depends on no other pod
            httpGet: {path: /actuator/health/liveness, port: http}
            periodSeconds: 10
          lifecycle:
            preStop: # lets endpoints update before the pod stops serving
              sleep: {seconds: 5}
          resources:
            requests: {cpu: 250m, memory: 384Mi}
            limits: {memory: 384Mi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: orders
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: shop, service: orders}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: orders
  labels: {app: shop, service: orders}
spec:
  replicas: 3
  selector:
    matchLabels: {app: shop, service: orders}
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  template:
    metadata:
      labels: {app: shop, service: orders}
    spec:
      serviceAccountName: shop
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: orders
          image: registry.example.org/shop:1
          args: [orders]
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: NODE_ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
            - {name: GRAPEVINE_CLUSTER, value: "shop.$(POD_NAMESPACE)"}
            - {name: GRAPEVINE_BIND, value: "[::]:7946"}
            - {name: GRAPEVINE_SEEDPROVIDER_KUBERNETES_LABELSELECTOR, value: app=shop}
            - name: GRAPEVINE_ENCRYPTION_KEY
              valueFrom:
                secretKeyRef: {name: shop, key: grapevine-key}
          ports:
            - {name: http, containerPort: 8080}
            - {name: gossip-udp, containerPort: 7946, protocol: UDP}
            - {name: gossip-tcp, containerPort: 7946, protocol: TCP}
          startupProbe:
            httpGet: {path: /actuator/health/liveness, port: http}
            periodSeconds: 2
            failureThreshold: 60
          readinessProbe:
            httpGet: {path: /actuator/health/readiness, port: http}
            periodSeconds: 5
          livenessProbe:
            httpGet: {path: /actuator/health/liveness, port: http}
            periodSeconds: 10
          lifecycle:
            preStop:
              sleep: {seconds: 5}
          resources:
            requests: {cpu: 250m, memory: 384Mi}
            limits: {memory: 384Mi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {}}
