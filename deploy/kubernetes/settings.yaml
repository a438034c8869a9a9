# Every flag of `atoll run` has an environment variable. One Kubernetes cluster is one region.
apiVersion: v1
kind: ConfigMap
metadata:
  name: atoll
  namespace: atoll
data:
  ATOLL_REGION: eu
  # The pods find each other through the headless service. Append nodes in other regions, separated by commas.
  ATOLL_JOIN: atoll-mesh.atoll.svc.cluster.local
  # With a domain, the web client is served over TLS on :443. Set ATOLL_TLS_CERT and ATOLL_TLS_KEY to files of a Secret that you mount,
  # or set ATOLL_ACME to let the nodes obtain a certificate.
  #ATOLL_DOMAIN: meet.example.org
  ATOLL_HTTPS: ":443"
  ATOLL_HTTP: "off"
