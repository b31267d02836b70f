apiVersion: v1
kind: ServiceAccount
metadata: {name: NAME-grapevine}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: NAME-grapevine}
rules:
  - {apiGroups: [""], resources: [pods], verbs: [list]} # to find the other nodes
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, patch]} # the arbiter of locks and jobs
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: NAME-grapevine}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: NAME-grapevine}
subjects:
  - {kind: ServiceAccount, name: NAME-grapevine}
