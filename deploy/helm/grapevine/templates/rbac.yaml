{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "grapevine.serviceAccount" . }}
  {{- include "grapevine.namespaceAndLabels" . }}
  annotations: {{ toJson .Values.serviceAccount.annotations }}
{{- end }}
{{- if .Values.rbac.create }}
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
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ include "grapevine.fullname" . }}}
subjects:
  - {kind: ServiceAccount, name: {{ include "grapevine.serviceAccount" . }}, namespace: {{ quote .Release.Namespace }}}
{{- end }}
