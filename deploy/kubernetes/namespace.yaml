apiVersion: v1
kind: Namespace
metadata:
  name: atoll
  labels:
    # The pods use the host network.
    pod-security.kubernetes.io/enforce: privileged
