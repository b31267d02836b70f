{{- if .Values.podMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
{{ include "grapevine.metadata" . }}
    {{- with .Values.podMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector: {matchLabels: {{ include "grapevine.selector" . }}}
  podMetricsEndpoints:
    - port: http
      path: /v1/agent/metrics
      params: {format: [prometheus]}
      authorization: {credentials: {name: {{ include "grapevine.secret" . }}, key: http-read-token}}
{{- end }}
