apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: NAME-grapevine}
spec:
  maxUnavailable: 1
  selector: {} # becomes that of the Deployment
