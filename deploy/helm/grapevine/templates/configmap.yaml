apiVersion: v1
kind: ConfigMap
{{ include "grapevine.metadata" . }}
data:
  grapevine.conf: |
    {{- mergeOverwrite (include "grapevine.settings" . | fromYaml) .Values.settings | toPrettyJson | nindent 4 }}
