apiVersion: apps/v1
kind: DaemonSet
{{ include "grapevine.metadata" . }}
spec:
  selector: {matchLabels: {{ include "grapevine.selector" . }}}
  updateStrategy: {rollingUpdate: {maxUnavailable: 1, maxSurge: 0}} # two pods on one node would have the same name
  template:
    metadata:
      {{- $selector := include "grapevine.selector" . | fromYaml }}
      {{- range $label, $_ := .Values.podLabels }}
      {{- if hasKey $selector $label }}{{ fail (printf "podLabels must not set %s, by which the agents find each other" $label) }}{{ end }}
      {{- end }}
      labels: {{ merge $selector (.Values.podLabels | default dict) | toJson }}
      annotations:
        checksum/config: {{ include (print .Template.BasePath "/configmap.yaml") . | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "grapevine.serviceAccount" . }}
      automountServiceAccountToken: true # to list the other agents, also if the account's default is false
      enableServiceLinks: false # the Service's variables would begin with GRAPEVINE_, as settings do
      terminationGracePeriodSeconds: 60
      priorityClassName: {{ quote .Values.priorityClassName }}
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      affinity: {{ toJson .Values.affinity }}
      securityContext: {{ toJson .Values.podSecurityContext }}
      containers:
        - name: agent
          image: {{ include "grapevine.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [agent, --config, /config/grapevine.conf]
          env:
            - {name: GRAPEVINE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: GRAPEVINE_ADVERTISE, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: GRAPEVINE_HTTP_TOKEN, valueFrom: {secretKeyRef: {name: {{ include "grapevine.secret" . }}, key: http-token}}}
            - {name: GRAPEVINE_HTTP_READ_TOKEN, valueFrom: {secretKeyRef: {name: {{ include "grapevine.secret" . }}, key: http-read-token}}}
            {{- /* The stages of moving from the key to TLS need both. */}}
            {{- if or (not .Values.certManager.enabled) (has (get .Values.settings "encryption-mode") (list "accept" "prefer")) }}
            - {name: GRAPEVINE_KEY, valueFrom: {secretKeyRef: {name: {{ include "grapevine.secret" . }}, key: key}}}
            {{- end }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          envFrom: {{ toJson .Values.extraEnvFrom }}
          ports:
            - {name: gossip-udp, containerPort: 7946, protocol: UDP}
            - {name: gossip-tcp, containerPort: 7946, protocol: TCP}
            - {name: http, containerPort: 8500, protocol: TCP}
            - {name: dns-udp, containerPort: 8600, protocol: UDP}
            - {name: dns-tcp, containerPort: 8600, protocol: TCP}
          startupProbe: {httpGet: {path: /livez, port: http}, periodSeconds: 2, failureThreshold: 60}
          livenessProbe: {httpGet: {path: /livez, port: http}, timeoutSeconds: 5}
          readinessProbe: {httpGet: {path: /readyz, port: http}, periodSeconds: 5, timeoutSeconds: 5}
          resources: {{ toJson .Values.resources }}
          securityContext: {{ toJson .Values.securityContext }}
          volumeMounts:
            - {name: config, mountPath: /config, readOnly: true}
            - {name: data, mountPath: /data}
            {{- if .Values.certManager.enabled }}
            - {name: tls, mountPath: /tls, readOnly: true}
            {{- if .Values.certManager.trustBundle.configMap }}
            - {name: trust, mountPath: /trust, readOnly: true}
            {{- end }}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - {name: config, configMap: {name: {{ include "grapevine.fullname" . }}}}
        {{- with .Values.dataHostPath }}
        - {name: data, hostPath: {path: {{ quote . }}, type: Directory}}
        {{- else }}
        - {name: data, emptyDir: {}}
        {{- end }}
        {{- if .Values.certManager.enabled }}
        - {name: tls, secret: {secretName: {{ include "grapevine.fullname" . }}-tls}}
        {{- with .Values.certManager.trustBundle.configMap }}
        - {name: trust, configMap: {name: {{ quote . }}}}
        {{- end }}
        {{- else if .Values.certManager.trustBundle.configMap }}
        {{- fail "certManager.trustBundle needs certManager.enabled" }}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
