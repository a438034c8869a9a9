apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: atoll
  namespace: atoll
  labels:
    app.kubernetes.io/name: atoll
    app.kubernetes.io/instance: atoll
spec:
  serviceName: atoll-mesh
  replicas: 2
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: atoll
      app.kubernetes.io/instance: atoll
  updateStrategy:
    type: RollingUpdate
  # A new pod must stay ready for this long before the next old one is drained.
  minReadySeconds: 20
  template:
    metadata:
      labels:
        app.kubernetes.io/name: atoll
        app.kubernetes.io/instance: atoll
    spec:
      # Clients send media directly to this machine, without a service or proxy in between.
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
                  app.kubernetes.io/instance: atoll
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        # Otherwise every pod start walks the whole volume and makes the node's keys group-readable, which the node has to undo.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: atoll
          image: registry.example.org/atoll:latest
          env:
            - {name: ATOLL_MACHINE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: NODE_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
            - {name: ATOLL_ADMIN, value: "127.0.0.1:9090"}
            - {name: ATOLL_CONFIG, value: /etc/atoll/atoll.yaml}
            - {name: ATOLL_DATA, value: /data/node}
            - {name: ATOLL_METRICS, value: "[$(NODE_IP)]:9464"}
            - {name: ATOLL_SECRET_FILE, value: /run/atoll/secret}
          ports:
            - {name: https, containerPort: 443, hostPort: 443, protocol: TCP}
            - {name: media, containerPort: 10000, hostPort: 10000, protocol: UDP}
            - {name: turn, containerPort: 3478, hostPort: 3478, protocol: TCP}
            - {name: turn-udp, containerPort: 3478, hostPort: 3478, protocol: UDP}
            - {name: metrics, containerPort: 9464, hostPort: 9464, protocol: TCP}
            - {name: gossip, containerPort: 7946, hostPort: 7946, protocol: TCP}
            - {name: gossip-udp, containerPort: 7946, hostPort: 7946, protocol: UDP}
            - {name: links, containerPort: 7947, hostPort: 7947, protocol: UDP}
          # The admin API listens on loopback, which the pod shares with the host.
          startupProbe:
            httpGet: {host: 127.0.0.1, port: 9090, path: /about/live}
            periodSeconds: 1
            # A new node waits for the settings of its cluster.
            failureThreshold: 300
          readinessProbe:
            httpGet: {host: 127.0.0.1, port: 9090, path: /about/ready}
            periodSeconds: 5
            timeoutSeconds: 2
          livenessProbe:
            httpGet: {host: 127.0.0.1, port: 9090, path: /about/live}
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
            - {name: settings, mountPath: /etc/atoll, readOnly: true}
      volumes:
        - name: secret
          secret:
            secretName: atoll
            defaultMode: 0440
        - name: settings
          configMap:
            name: atoll-settings
  # Holds the node's key, which determines its name, its copy of what the cluster shares, running recordings, kept calls and the audit trail.
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
