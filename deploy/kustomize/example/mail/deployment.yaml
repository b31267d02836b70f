apiVersion: apps/v1
kind: Deployment
metadata: {name: mail}
spec:
  replicas: 3
  selector: {matchLabels: {app: mail}}
  template:
    metadata: {labels: {app: mail}}
    spec:
      containers:
        - name: mail
          image: registry.example.org/mail:1
          ports:
            - {name: http, containerPort: 8080}
