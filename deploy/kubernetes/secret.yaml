# An example that is not applied with the other manifests. Create the real Secret, with the same value in every Kubernetes cluster of the mesh:
#   kubectl -n atoll create secret generic atoll --from-literal=secret="$(atoll secret)"
apiVersion: v1
kind: Secret
metadata:
  name: atoll
  namespace: atoll
type: Opaque
stringData:
  secret: what `atoll secret` prints
