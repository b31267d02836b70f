{{- if .Values.certManager.enabled }}
{{- $_ := required "set certManager.issuerRef.name to the issuer of the agents' certificate" .Values.certManager.issuerRef.name }}
apiVersion: cert-manager.io/v1
kind: Certificate
{{ include "grapevine.metadata" . }}
spec:
  secretName: {{ include "grapevine.fullname" . }}-tls
  issuerRef: {{ toJson .Values.certManager.issuerRef }}
  subject: {organizations: [grapevine]}
  dnsNames: [{{ include "grapevine.host" . }}]
  duration: {{ .Values.certManager.duration }}
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, encoding: PKCS8, rotationPolicy: Always}
{{- end }}
