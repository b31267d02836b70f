{{- define "grapevine.name" -}}
{{ .Values.nameOverride | default .Chart.Name }}
{{- end }}

{{- define "grapevine.fullname" -}}
{{- $name := include "grapevine.name" . }}
{{- $usual := contains $name .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name $name) }}
{{- .Values.fullnameOverride | default $usual | trunc 63 | trimSuffix "-" }}
{{- end }}

{{- define "grapevine.serviceAccount" -}}
{{- if .Values.serviceAccount.create }}
{{- .Values.serviceAccount.name | default (include "grapevine.fullname" .) | quote }}
{{- else }}
{{- required "set serviceAccount.name to an existing account, or serviceAccount.create to true" .Values.serviceAccount.name | quote }}
{{- end }}
{{- end }}

{{- define "grapevine.image" -}}
{{ required "set image.repository to where you pushed the image of scripts/dist" .Values.image.repository }}
{{- with .Values.image.digest }}@{{ . }}{{ else }}:{{ .Values.image.tag | default .Chart.AppVersion }}{{ end }}
{{- end }}

{{- define "grapevine.cluster" -}}
{{ .Values.cluster | default (printf "%s.%s" .Release.Name .Release.Namespace) }}
{{- end }}

{{- define "grapevine.host" -}}
{{ include "grapevine.fullname" . }}.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "grapevine.secret" -}}
{{ required "set existingSecret to a Secret with the entries key, http-token and http-read-token" .Values.existingSecret | quote }}
{{- end }}

{{- define "grapevine.selector" -}}
{app.kubernetes.io/name: {{ include "grapevine.name" . | quote }}, app.kubernetes.io/instance: {{ quote .Release.Name }}}
{{- end }}

{{- define "grapevine.metadata" -}}
metadata:
  name: {{ include "grapevine.fullname" . }}
  {{- include "grapevine.namespaceAndLabels" . }}
{{- end }}

{{- define "grapevine.namespaceAndLabels" }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    app.kubernetes.io/name: {{ include "grapevine.name" . | quote }}
    app.kubernetes.io/instance: {{ quote .Release.Name }}
    app.kubernetes.io/version: {{ quote .Chart.AppVersion }}
    app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "grapevine.settings" -}}
cluster: {{ include "grapevine.cluster" . | quote }}
bind: 0.0.0.0:7946
join: ['provider=k8s label_selector="app.kubernetes.io/name={{ include "grapevine.name" . }},app.kubernetes.io/instance={{ .Release.Name }}"']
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
