apiVersion: v1
kind: Service
{{ include "grapevine.metadata" . }}
spec:
  selector: {{ include "grapevine.selector" . }}
  internalTrafficPolicy: Local # a service must always talk to the agent that it registered with
  ports:
    - {name: http, port: 8500, targetPort: http}
    - {name: dns-udp, port: 53, targetPort: dns-udp, protocol: UDP}
    - {name: dns-tcp, port: 53, targetPort: dns-tcp}
