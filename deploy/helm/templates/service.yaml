# A headless service through which the pods find each other. Clients do not use a service: they send media over UDP directly to a node.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-mesh
  namespace: {{ .Release.Namespace }}
  labels:
    app.kubernetes.io/name: atoll
spec:
  clusterIP: None
  # Pods that start at the same time must find each other before they are ready.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: atoll
  ports:
    - name: gossip
      port: {{ include "atoll.meshPort" . }}
      protocol: TCP
