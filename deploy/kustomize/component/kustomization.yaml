# Makes the one Deployment of a kustomization a Grapevine cluster; see ../README.md.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component

resources:
  - rbac.yaml
  - service.yaml
  - poddisruptionbudget.yaml

patches:
  # A merge finds a container only by its name, so the first container has a known one while deployment.yaml is merged.
  - target: {kind: Deployment}
    patch: |
      - {op: move, from: /spec/template/spec/containers/0/name, path: /spec/template/spec/containers/0/ownName}
      - {op: add, path: /spec/template/spec/containers/0/name, value: FIRST}
  - target: {kind: Deployment}
    path: deployment.yaml
  - target: {kind: Deployment}
    patch: |
      - {op: move, from: /spec/template/spec/containers/0/ownName, path: /spec/template/spec/containers/0/name}

replacements:
  - source: {kind: Deployment, fieldPath: spec.selector}
    targets:
      - select: {kind: PodDisruptionBudget, name: NAME-grapevine}
        fieldPaths: [spec.selector]
  - source: {kind: Deployment, fieldPath: spec.selector.matchLabels}
    targets:
      - select: {kind: Service, name: NAME-grapevine}
        fieldPaths: [spec.selector]
  # The Deployment's name takes the place of NAME, so that several services fit into one namespace.
  - source: {kind: Deployment, fieldPath: metadata.name}
    targets:
      - select: {kind: Deployment}
        fieldPaths:
          - spec.template.metadata.labels.grapevine-cluster
          - spec.template.spec.serviceAccountName
          - spec.template.spec.containers.0.env.[name=GRAPEVINE_ENCRYPTION_KEY].valueFrom.secretKeyRef.name
        options: {delimiter: "-", index: 0}
      - select: {kind: RoleBinding, name: NAME-grapevine}
        fieldPaths: [roleRef.name, subjects.0.name]
        options: {delimiter: "-", index: 0}
      - select: {name: NAME-grapevine}
        fieldPaths: [metadata.name]
        options: {delimiter: "-", index: 0}
