apiVersion: apps/v1
kind: DaemonSet
{{ include "grapevine.metadata" . }}
spec:
  selector: {matchLabels: {{ include "grapevine.selector" . }}}
  updateStrategy: {rollingUpdate: {maxUnavailable: 1, maxSurge: 0}} # two pods on one node would have the same name
  template:
    metadata:
      labels: {{ include "grapevine.selector" . }}
      annotations:
        checksum/config: {{ include (print .Template.BasePath "/configmap.yaml") . | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "grapevine.name" . }}
      enableServiceLinks: false # the Service's variables would begin with GRAPEVINE_, as settings do
      terminationGracePeriodSeconds: 60
      priorityClassName: {{ quote .Values.priorityClassName }}
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: agent
          image: "{{ required "set image.repository to where you pushed the image of scripts/dist" .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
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
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: config, mountPath: /config, readOnly: true}
            - {name: data, mountPath: /data}
            {{- if .Values.certManager.enabled }}
            - {name: tls, mountPath: /tls, readOnly: true}
            {{- if .Values.certManager.trustBundle.configMap }}
            - {name: trust, mountPath: /trust, readOnly: true}
            {{- end }}
            {{- end }}
      volumes:
        - {name: config, configMap: {name: {{ include "grapevine.name" . }}}}
        {{- with .Values.dataHostPath }}
        - {name: data, hostPath: {path: {{ quote . }}, type: Directory}}
        {{- else }}
        - {name: data, emptyDir: {}}
        {{- end }}
        {{- if .Values.certManager.enabled }}
        - {name: tls, secret: {secretName: {{ include "grapevine.name" . }}-tls}}
        {{- with .Values.certManager.trustBundle.configMap }}
        - {name: trust, configMap: {name: {{ quote . }}}}
        {{- end }}
        {{- else if .Values.certManager.trustBundle.configMap }}
        {{- fail "certManager.trustBundle needs certManager.enabled" }}
        {{- end }}
