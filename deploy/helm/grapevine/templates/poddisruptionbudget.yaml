{{- if .Values.podDisruptionBudget.minAvailable }}
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "grapevine.metadata" . }}
spec:
  selector: {matchLabels: {{ include "grapevine.selector" . }}}
  minAvailable: {{ .Values.podDisruptionBudget.minAvailable }}
  unhealthyPodEvictionPolicy: AlwaysAllow
{{- end }}
