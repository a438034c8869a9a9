apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: atoll
  namespace: atoll
  labels:
    app.kubernetes.io/name: atoll
spec:
  serviceName: atoll-mesh
  replicas: 2
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: atoll
  updateStrategy:
    type: RollingUpdate
  # A new pod must stay ready for this long before the next old one is drained.
  minReadySeconds: 20
  template:
    metadata:
      labels:
        app.kubernetes.io/name: atoll
    spec:
      # Clients send media directly to this machine, without a proxy or NAT in between.
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      automountServiceAccountToken: false
      enableServiceLinks: false
      # Allows 60 s for draining, plus time to shut down.
      terminationGracePeriodSeconds: 90
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: atoll
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        # Otherwise every pod start makes the node's key group-readable, and the node refuses a key that others can read.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: atoll
          image: registry.example.org/atoll:latest
          envFrom:
            - configMapRef:
                name: atoll
          env:
            - name: ATOLL_SECRET_FILE
              value: /run/atoll/secret
            - name: ATOLL_DATA
              value: /data/node
          ports:
            - {name: https, containerPort: 443, hostPort: 443, protocol: TCP}
            - {name: media, containerPort: 10000, hostPort: 10000, protocol: UDP}
            - {name: turn, containerPort: 3478, hostPort: 3478, protocol: TCP}
            - {name: turn-udp, containerPort: 3478, hostPort: 3478, protocol: UDP}
            - {name: gossip, containerPort: 7946, hostPort: 7946, protocol: TCP}
            - {name: gossip-udp, containerPort: 7946, hostPort: 7946, protocol: UDP}
            - {name: links, containerPort: 7947, hostPort: 7947, protocol: UDP}
          # The admin API listens on loopback, which the pod shares with the host.
          startupProbe:
            httpGet: {host: 127.0.0.1, port: 9090, path: /about/health}
            periodSeconds: 1
            failureThreshold: 30
          readinessProbe:
            httpGet: {host: 127.0.0.1, port: 9090, path: /about/health}
            periodSeconds: 5
            timeoutSeconds: 2
          livenessProbe:
            httpGet: {host: 127.0.0.1, port: 9090, path: /about/health}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          lifecycle:
            preStop:
              exec:
                command: ["/atoll", "drain", "--deadline", "60s"]
          resources:
            requests: {cpu: "1", memory: 256Mi}
            limits: {memory: 2Gi}
          securityContext:
            # For ports below 1024, /atoll has the file capability NET_BIND_SERVICE, so the container must keep it.
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
              add: [NET_BIND_SERVICE]
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: secret, mountPath: /run/atoll, readOnly: true}
      volumes:
        - name: secret
          secret:
            secretName: atoll
            defaultMode: 0440
  # Holds the node's key, which determines its name. If the volume is lost, the node rejoins under a new name and gets the replicated
  # data from the other nodes.
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 64Mi
