apiVersion: v1
kind: Service
metadata: {name: NAME-grapevine}
spec:
  clusterIP: None # the name resolves to all pods
  publishNotReadyAddresses: true # a pod becomes ready only after it has found the others
  ipFamilyPolicy: PreferDualStack
  selector: {} # becomes that of the Deployment
  ports:
    - {name: gossip-udp, port: 7946, protocol: UDP}
    - {name: gossip-tcp, port: 7946, protocol: TCP, appProtocol: tcp}
