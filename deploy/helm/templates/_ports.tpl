{{/* Returns the port of a listener's address, or nothing if the listener is off. YAML reads an unquoted off as false. */}}
{{- define "atoll.port" -}}
{{- regexFind ":[1-9][0-9]*$" (toString . | trim) | trimPrefix ":" -}}
{{- end -}}

{{/* Returns the listener addresses from the settings, with the defaults for those that are not set. The brackets suit both IP versions. */}}
{{- define "atoll.listeners" -}}
{{- $all := pick (.Files.Get "node-settings.yaml" | fromYaml).defaults "http" "https" "media" "turn" "xmpp" "mesh" "admin" -}}
{{- /* Listing the default SIP port only with a trunk would restart the pods for a cluster setting. */ -}}
{{- $_ := merge $all (dict "sip" "off" "sip-tls" "off") -}}
{{- $_ := set $all "metrics" "[$(NODE_IP)]:9464" -}}
{{- if .Values.settings.domain }}{{ $_ := set $all "https" ":443" }}{{ end -}}
{{- range $name, $value := .Values.settings }}{{ if and (hasKey $all $name) (not (kindIs "invalid" $value)) }}{{ $_ := set $all $name $value }}{{ end }}{{ end -}}
{{- toJson $all -}}
{{- end -}}

{{- define "atoll.meshPort" -}}
{{- include "atoll.port" (include "atoll.listeners" . | fromJson).mesh | required "settings.mesh needs a port, such as :7946: the pods find each other by it" -}}
{{- end -}}

{{/* Lists the host ports that a pod uses, so that the scheduler avoids machines where another pod has them.
DNS is omitted: it listens on a single address, and NodeLocal DNSCache claims port 53 on all addresses. */}}
{{- define "atoll.ports" -}}
{{- $at := include "atoll.listeners" . | fromJson -}}
{{- $mesh := include "atoll.meshPort" . -}}
{{- range list
  (list "http" $at.http "TCP") (list "https" $at.https "TCP") (list "media" $at.media "UDP")
  (list "turn" $at.turn "TCP") (list "turn-udp" $at.turn "UDP") (list "xmpp" $at.xmpp "TCP") (list "metrics" $at.metrics "TCP")
  (list "sip" $at.sip "TCP") (list "sip-udp" $at.sip "UDP") (list "sip-tls" (get $at "sip-tls") "TCP")
  (list "gossip" $at.mesh "TCP") (list "gossip-udp" $at.mesh "UDP") (list "links" (printf ":%d" (add1 $mesh)) "UDP") }}
{{- $port := include "atoll.port" (index . 1) }}
{{- if $port }}
- {name: {{ index . 0 }}, containerPort: {{ $port }}, hostPort: {{ $port }}, protocol: {{ index . 2 }}}
{{- end }}
{{- end }}
{{- end -}}

{{/* Returns where the kubelet's probes ask: the admin API, or the metrics port if that is a Unix socket. */}}
{{- define "atoll.probed" -}}
{{- $at := include "atoll.listeners" . | fromJson -}}
{{- if not $at.admin | or (has (toString $at.admin | lower) (list "off" "false" "no")) }}{{ fail "settings.admin cannot be off: a pod drains through it" }}{{ end -}}
{{- $address := ternary $at.metrics $at.admin (empty (include "atoll.port" $at.admin)) -}}
{{- $port := include "atoll.port" $address | required "the probes need a port in settings.admin or settings.metrics" -}}
{{- $host := trimSuffix (print ":" $port) $address | trimAll "[]" -}}
{{- if not (contains "$(" $host) }}host: {{ ternary "127.0.0.1" $host (has $host (list "" "0.0.0.0" "::")) | quote }}, {{ end }}port: {{ $port }}
{{- end -}}
