{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "grapevine.metadata" . }}
spec:
  podSelector: {matchLabels: {{ include "grapevine.selector" . }}}
  policyTypes: [Ingress] # health checks may go anywhere
  ingress:
    - ports: [{port: 7946, protocol: UDP}, {port: 7946, protocol: TCP}]
      from:
        - podSelector: {matchLabels: {{ include "grapevine.selector" . }}}
        {{- range .Values.networkPolicy.members }}
        - {{ toJson . }}
        {{- end }}
    {{- /* A rule without peers would admit everybody. */}}
    {{- with .Values.networkPolicy.clients }}
    - ports: [{port: 8500, protocol: TCP}, {port: 8600, protocol: UDP}, {port: 8600, protocol: TCP}]
      from: {{ toJson . }}
    {{- end }}
{{- end }}
