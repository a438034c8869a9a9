{{- $labels := include "atoll.labels" . | fromYaml }}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- if not $installed }}
{{- with include "atoll.labelCommand" . }}{{ fail (print "a new StatefulSet would not adopt the running pods. Nothing has changed. Label them, and repeat this command:" .) }}{{ end }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "atoll.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-mesh
  replicas: {{ .Values.replicas }}
  podManagementPolicy: Parallel
  # A selector cannot change, so an older StatefulSet keeps its wider one. It manages only the pods that are named after it anyway.
  selector:
    {{- dig "spec" "selector" (dict "matchLabels" $labels) $installed | toYaml | nindent 4 }}
  updateStrategy:
    type: RollingUpdate
  # A new pod must stay ready for this long before the next old one is drained.
  minReadySeconds: 20
  template:
    metadata:
      labels:
        {{- include "atoll.texts" (merge dict $labels (.Values.podLabels | default dict)) | nindent 8 }}
      # atoll/settings restarts the pods when a setting changes that a running node cannot apply.
      annotations:
        {{- include "atoll.texts" (merge (dict "atoll/settings" (include "atoll.restartDigest" .)) (.Values.podAnnotations | default dict)) | nindent 8 }}
    spec:
      # Clients send media directly to this machine, without a service or proxy in between.
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      automountServiceAccountToken: false
      enableServiceLinks: false
      # Allows 60 s for draining, plus time to shut down.
      terminationGracePeriodSeconds: 90
      {{- range $key := list "serviceAccountName" "priorityClassName" "tolerations" "imagePullSecrets" }}
      {{- with get $.Values $key }}
      {{- dict $key . | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- include "atoll.texts" . | nindent 8 }}
      {{- end }}
      affinity:
        {{- include "atoll.affinity" . | nindent 8 }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- range . }}
        - {{ set (deepCopy .) "labelSelector" (.labelSelector | default (dict "matchLabels" $labels)) | toJson }}
        {{- end }}
      {{- end }}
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
          {{- include "atoll.image" . | nindent 10 }}
          env:
            {{- include "atoll.env" . | trim | nindent 12 }}
          ports:
            {{- include "atoll.ports" . | trim | nindent 12 }}
          # The admin API listens on loopback, which the pod shares with the host.
          startupProbe:
            httpGet: { {{- include "atoll.probed" . }}, path: /about/live}
            periodSeconds: 1
            # A new node waits for the settings of its cluster.
            failureThreshold: 300
          readinessProbe:
            httpGet: { {{- include "atoll.probed" . }}, path: /about/ready}
            periodSeconds: 5
            timeoutSeconds: 2
          livenessProbe:
            httpGet: { {{- include "atoll.probed" . }}, path: /about/live}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          lifecycle:
            preStop:
              exec:
                command: ["/atoll", "drain", "--deadline", "60s"]
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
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
            {{- if .Values.tlsSecretName }}
            - {name: tls, mountPath: /run/tls, readOnly: true}
            {{- end }}
            {{- range $i, $name := .Values.extraSecrets }}
            - {name: secret-{{ $i }}, mountPath: /run/secrets/{{ $name }}, readOnly: true}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: secret
          secret:
            secretName: {{ .Values.secretName }}
            defaultMode: 0440
        # Of two files with one name, the kubelet writes the later.
        - name: settings
          projected:
            defaultMode: 0440
            sources:
              - configMap: {name: {{ .Release.Name }}}
              - secret: {name: {{ .Release.Name }}-settings}
        {{- if .Values.tlsSecretName }}
        - name: tls
          secret:
            secretName: {{ .Values.tlsSecretName }}
            defaultMode: 0440
        {{- end }}
        {{- range $i, $name := .Values.extraSecrets }}
        - name: secret-{{ $i }}
          secret:
            secretName: {{ $name | quote }}
            defaultMode: 0440
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  # Holds the node's key, which determines its name, its copy of what the cluster shares, running recordings, kept calls and the audit trail.
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        {{- include "atoll.claim" (dict "Values" .Values "Release" .Release "Files" .Files "installed" $installed) | nindent 8 }}
