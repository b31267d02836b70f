apiVersion: v1
kind: ServiceAccount
{{ include "grapevine.metadata" . }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "grapevine.metadata" . }}
rules:
  - {apiGroups: [""], resources: [pods], verbs: [list]} # the seeds
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "grapevine.metadata" . }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ include "grapevine.name" . }}}
subjects:
  - {kind: ServiceAccount, name: {{ include "grapevine.name" . }}, namespace: {{ quote .Release.Namespace }}}
