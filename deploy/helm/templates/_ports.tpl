{{/* Returns the port of a listener's address, or nothing if the listener is off. YAML reads an unquoted off as false. */}}
{{- define "atoll.port" -}}
{{- regexFind ":[1-9][0-9]*$" (toString . | trim) | trimPrefix ":" -}}
{{- end -}}

{{/* Returns the listener addresses from the settings, with the node's defaults for those that are not set. */}}
{{- define "atoll.listeners" -}}
{{- $all := dict "http" ":8080" "https" (ternary ":443" "off" (not (empty .Values.settings.domain))) "media" ":10000" "turn" ":3478" "xmpp" "off" "metrics" "off" "mesh" ":7946" "admin" "127.0.0.1:9090" -}}
{{- range $name, $_ := $all }}{{ if hasKey $.Values.settings $name }}{{ $_ := set $all $name (get $.Values.settings $name) }}{{ end }}{{ end -}}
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
  (list "gossip" $at.mesh "TCP") (list "gossip-udp" $at.mesh "UDP") (list "links" (printf ":%d" (add1 $mesh)) "UDP") }}
{{- $port := include "atoll.port" (index . 1) }}
{{- if $port }}
- {name: {{ index . 0 }}, containerPort: {{ $port }}, hostPort: {{ $port }}, protocol: {{ index . 2 }}}
{{- end }}
{{- end }}
{{- end -}}

{{/* Returns the admin API endpoint for the kubelet's probes. */}}
{{- define "atoll.health" -}}
{{- $admin := (include "atoll.listeners" . | fromJson).admin -}}
{{- $port := include "atoll.port" $admin | required "settings.admin needs a port, such as 127.0.0.1:9090: probes and draining use it" -}}
{{- $host := trimSuffix (print ":" $port) $admin | trimAll "[]" -}}
{host: {{ ternary "127.0.0.1" $host (has $host (list "" "0.0.0.0" "::")) | quote }}, port: {{ $port }}, path: /about/health}
{{- end -}}
