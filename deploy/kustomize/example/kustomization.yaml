# Two services in one namespace. Each is a Grapevine cluster of its own.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: shop
resources:
  - orders
  - mail
