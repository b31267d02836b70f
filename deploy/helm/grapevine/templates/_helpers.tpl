{{- define "grapevine.name" -}}
{{ .Release.Name }}{{ if not (contains "grapevine" .Release.Name) }}-grapevine{{ end }}
{{- end }}

{{- define "grapevine.cluster" -}}
{{ .Values.cluster | default (printf "%s.%s" .Release.Name .Release.Namespace) }}
{{- end }}

{{- define "grapevine.host" -}}
{{ include "grapevine.name" . }}.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "grapevine.secret" -}}
{{ required "set existingSecret to a Secret with the entries key, http-token and http-read-token" .Values.existingSecret | quote }}
{{- end }}

{{- define "grapevine.selector" -}}
{app.kubernetes.io/name: grapevine, app.kubernetes.io/instance: {{ quote .Release.Name }}}
{{- end }}

{{- define "grapevine.metadata" -}}
metadata:
  name: {{ include "grapevine.name" . }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    app.kubernetes.io/name: grapevine
    app.kubernetes.io/instance: {{ quote .Release.Name }}
    app.kubernetes.io/version: {{ quote .Chart.AppVersion }}
    app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "grapevine.settings" -}}
cluster: {{ include "grapevine.cluster" . | quote }}
bind: 0.0.0.0:7946
join: ['provider=k8s label_selector="app.kubernetes.io/name=grapevine,app.kubernetes.io/instance={{ .Release.Name }}"']
data-directory: /data
http: {address: "0.0.0.0:8500"}
dns: {address: "0.0.0.0:8600"}
{{- if .Values.certManager.enabled }}
tls:
  {{- with .Values.certManager.trustBundle }}
  ca: {{ if .configMap }}/trust/{{ .key }}{{ else }}/tls/ca.crt{{ end }}
  {{- end }}
  certificate: /tls/tls.crt
  private-key: /tls/tls.key
  allow: [{{ include "grapevine.host" . }}]
{{- end }}
{{- end }}
