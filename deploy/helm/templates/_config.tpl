{{/* A list as JSON, {"items": […]}, from a key that takes a list, one item or nothing. */}}
{{- define "mpreg.items" -}}
{{ dict "items" (kindIs "slice" . | ternary . (compact (list .))) | toJson }}
{{- end }}

{{/*
A YAML text as JSON, with each value as a bridge reads it. Helm alone would read 2026.10 as 2026.1, 010 as 8, and no as false.
So each word that may begin a number or a boolean gets a mark in front, which makes it text. Short numbers, true and false keep
their spelling, and need none. The marks are removed after parsing, so they do no harm in quotes or comments.
*/}}
{{- define "mpreg.parseYaml" -}}
{{- $mark := "mpregTextMark" }}
{{- $text := regexReplaceAll `(?m)^%YAML .*$` . "" }}
{{- $text = regexReplaceAll `(?i)(^|[\s\[{,:])([-+]?\.?_*[0-9]|[-+]?\.(?:inf|nan)\b|(?:y|n|yes|no|on|off|true|false)\b)` $text (print "${1}" $mark "${2}") }}
{{- $text = regexReplaceAll (print $mark `((?:(?:0|[1-9][0-9]{0,5})(?:\.[0-9]{0,2}[1-9])?|true|false)(?:[\s,\]}]|$))`) $text "${1}" }}
{{- fromYaml $text | toJson | replace $mark "" }}
{{- end }}

{{/*
Find names in the values that Helm has read as numbers or booleans, so that their spelling is lost: (list PATH KEY VALUE).
Prints the path of each whole number, which is usually unchanged, and fails for the others. Whole numbers of --set are exact.
*/}}
{{- define "mpreg.unquotedNames" -}}
{{- $path := first . }}
{{- $key := index . 1 }}
{{- $value := last . }}
{{- $textKeys := list "name" "federation" "cluster_id" "bridge" "identity" "server_name" "links" "function" "function_id" "tags" "resources" "region" "exec" "allowed_foreign_cluster_ids" "namespace" "namespaces" "owners" "visibility" "visibility_tenants" "policy_version" }}
{{- if kindIs "map" $value }}
{{- range $name, $item := $value }}{{ include "mpreg.unquotedNames" (list (print $path "." $name) $name $item) }}{{ end }}
{{- else if kindIs "slice" $value }}
{{- range $index, $item := $value }}{{ include "mpreg.unquotedNames" (list (printf "%s[%d]" $path $index) $key $item) }}{{ end }}
{{- else if and (has $key $textKeys) (has (kindOf $value) (list "float64" "bool")) }}
{{- if not (regexMatch `^-?[0-9]{1,15}$` (toJson $value)) }}
{{- fail (printf "%s must be text, but Helm has read it as %s and lost its spelling: put it in quotes, or use --set-string" $path (toJson $value)) }}
{{- end }}
{{- print $path " " }}
{{- end }}
{{- end }}

{{/* The operator's configuration as JSON, without the keys that the chart sets. */}}
{{- define "mpreg.config" -}}
{{- $file := get .Values.files "bridge.yaml" | include "mpreg.parseYaml" | fromJson }}
{{- with $file.Error }}{{ fail (print "bridge.yaml is not valid YAML: " .) }}{{ end }}
{{- $defaults := dict "bridge" dict "cluster" dict "tls" dict "leave_time" "35s" "memory_max" "512MiB" "log" (dict "format" "json") }}
{{- $config := mergeOverwrite $defaults $file (deepCopy .Values.config) }}
{{- if has $config.bridge.federation (list "" (first list)) }}
{{- fail "the federation is missing: pass the output of values-from, or set config.bridge.federation" }}
{{- end }}
{{- $seeds := list }}
{{- if .Values.node.enabled }}
{{- $seeds = list (printf "%s://%s-node.%s.svc:9101" (include "mpreg.scheme" .) (include "mpreg.name" .) .Release.Namespace) }}
{{- end }}
{{- range (include "mpreg.items" $config.cluster.seeds | fromJson).items }}
{{- if not (regexMatch `^wss?://(127\.[0-9.]+|localhost|\[::1\])(:|/|$)` .) }}{{ $seeds = append $seeds . }}{{ end }}
{{- end }}
{{- if not $seeds }}
{{- fail "the bridges have no node to join: set config.cluster.seeds to nodes of the MPREG cluster, or node.enabled=true" }}
{{- end }}
{{- if and $config.cluster.tls (not .Values.cluster.tlsSecret) }}
{{- fail "the configuration has cluster.tls: put its files into a Secret, and name that in cluster.tlsSecret" }}
{{- end }}
{{- if or (and $config.cluster.token_file (not .Values.cluster.tokenSecret)) (and $config.cluster.gossip_secret_file (not .Values.cluster.gossipSecret)) }}
{{- fail "the configuration has cluster.token_file or cluster.gossip_secret_file: put each value into a Secret, and name that in cluster.tokenSecret or cluster.gossipSecret" }}
{{- end }}
{{- $cluster := omit $config.cluster "listen" "advertise" "tls" "token_file" "gossip_secret_file" }}
{{- $_ := set $cluster "seeds" $seeds }}
{{- $_ = set $cluster "cluster_id" (has $cluster.cluster_id (list "" (first list)) | ternary $config.bridge.federation $cluster.cluster_id) }}
{{- $_ = set $config "cluster" $cluster }}
{{- $_ = set $config "bridge" (omit $config.bridge "name") }}
{{- $_ = set $config "tls" (omit $config.tls "cert_file" "key_file") }}
{{- with $config.access_log }}
{{- $log := kindIs "map" . | ternary . (dict "file" .) }}
{{- $_ = set $config "access_log" (set $log "file" (include "mpreg.accessLog" (list $ (toString $log.file)))) }}
{{- end }}
{{- omit $config "link_listen" "admin" "state_dir" "watch_files" | toJson }}
{{- end }}

{{/* Where the access log goes: (list $ FILE). The folder of bridge.yaml is read-only, so a name in it becomes the container's log. */}}
{{- define "mpreg.accessLog" -}}
{{- $file := last . }}
{{- $writable := or (hasPrefix "$" $file) (hasPrefix "/dev/" $file) (hasPrefix "/var/lib/mpreg-bridge/" $file) }}
{{- range (first .).Values.extraVolumeMounts }}
{{- $writable = or $writable (and (not .readOnly) (hasPrefix (print (clean .mountPath) "/") $file)) }}
{{- end }}
{{- if and (isAbs $file) (not $writable) }}
{{- fail (printf "access_log: a pod cannot write %s; use /dev/stdout, or a folder of extraVolumeMounts" $file) }}
{{- end }}
{{- $writable | ternary $file "/dev/stdout" }}
{{- end }}

{{- define "mpreg.scheme" -}}
{{ empty .Values.cluster.tlsSecret | ternary "ws" "wss" }}
{{- end }}

{{- define "mpreg.anyAddress" -}}
{{ eq .Values.cluster.ipFamily "IPv6" | ternary "[::]" "0.0.0.0" }}
{{- end }}

{{/* How a pod takes part in the MPREG cluster: (list $ HEADLESS-SERVICE PORT). */}}
{{- define "mpreg.member" -}}
{{- $root := first . -}}
listen: "{{ include "mpreg.scheme" $root }}://{{ include "mpreg.anyAddress" $root }}:{{ last . }}"
{{- if $root.Values.cluster.tlsSecret }}
# A certificate cannot know a pod's address.
advertise: "wss://${NAME}.{{ index . 1 }}.{{ $root.Release.Namespace }}.svc:{{ last . }}"
tls: {cert_file: cluster/tls.crt, key_file: cluster/tls.key, ca_file: cluster/ca.crt}
{{- else }}
# Not the pod's name: after a restart, the cluster's DNS gives the old address for up to 30 s.
advertise: "ws://{{ eq $root.Values.cluster.ipFamily "IPv6" | ternary "[${POD_IP}]" "${POD_IP}" }}:{{ last . }}"
{{- end }}
{{- if $root.Values.cluster.tokenSecret }}
token_file: cluster/token
{{- end }}
{{- if $root.Values.cluster.gossipSecret }}
gossip_secret_file: cluster/gossip-secret
{{- end }}
{{- end }}

{{- define "mpreg.bridgeYaml" -}}
{{- $config := include "mpreg.config" . | fromJson -}}
# The configuration of all replicas. NAME and POD_IP are those of the pod.
{{- if not .Values.plain }}
# With this checksum of the other files, config_digest in /v1/status stands for all: {{ include "mpreg.files" . | sha256sum }}
{{- end }}
bridge:
  name: "${NAME}"
  {{- toYaml $config.bridge | nindent 2 }}
cluster:
  {{- toYaml $config.cluster | nindent 2 }}
  {{- include "mpreg.member" (list . (include "mpreg.name" .) 9100) | nindent 2 }}
tls:
  cert_file: tls.crt
  key_file: tls.key
  {{- with $config.tls }}{{ toYaml . | nindent 2 }}{{ end }}
link_listen: "{{ include "mpreg.anyAddress" . }}:9443"
admin:
  listen: "{{ include "mpreg.anyAddress" . }}:9180"
  tls: {cert_file: admin.pem, key_file: admin.key}
  tokens:
    - {name: operator, role: change, token_file: token}
    - {name: prometheus, role: read, token_file: read-token}
state_dir: /var/lib/mpreg-bridge/state
# Changed files of the ConfigMap and the Secrets are in use as soon as they are in the pod.
watch_files: true

{{ omit $config "bridge" "cluster" "tls" | toYaml }}
{{ end }}

{{/* What a running bridge does not take over, so that a change needs a rollout. */}}
{{- define "mpreg.restartChecksum" -}}
{{- $config := include "mpreg.config" . | fromJson }}
{{- $restart := pick $config "bridge" "link_handshakes" "proxy_protocol_from" "monitoring" "state_max" "confine" }}
{{- list (omit $config.cluster "seeds") (pick .Values.cluster "ipFamily" "tlsSecret") $restart | toJson | sha256sum }}
{{- end }}

{{/* The sources of a projected volume for the operator's Secrets. */}}
{{- define "mpreg.secretSources" -}}
{{- range .Values.secrets }}
- secret: {name: {{ quote . }}}
{{- end }}
{{- include "mpreg.clusterSource" . }}
{{- end }}

{{- define "mpreg.clusterSource" -}}
{{- with .Values.cluster.tlsSecret }}
- secret:
    name: {{ quote . }}
    items: [{key: tls.crt, path: cluster/tls.crt}, {key: tls.key, path: cluster/tls.key}, {key: ca.crt, path: cluster/ca.crt}]
{{- end }}
{{- with .Values.cluster.tokenSecret }}
- secret: {name: {{ quote . }}, items: [{key: token, path: cluster/token}]}
{{- end }}
{{- with .Values.cluster.gossipSecret }}
- secret: {name: {{ quote . }}, items: [{key: gossip-secret, path: cluster/gossip-secret}]}
{{- end }}
{{- end }}

{{/* Replace the variables of a text: (list $ TEXT). Each becomes its value in `env`, its default, or $ if only a pod knows it. */}}
{{- define "mpreg.expand" -}}
{{- $text := toString (last .) }}
{{- range $variable := regexFindAll `\$\{\w+(:-[^}]*)?\}` $text -1 }}
{{- $value := regexFind `:-[^}]*` $variable | default "$" | trimPrefix ":-" }}
{{- range (first $).Values.env }}
{{- if eq (toString .name) (regexFind `\w+` $variable) }}{{ $value = empty .valueFrom | ternary (.value | default $value | toString) "$" }}{{ end }}
{{- end }}
{{- $text = replace $variable $value $text }}
{{- end }}
{{- $text }}
{{- end }}

{{/* The HOST:PORT or HOST of an address or URL. */}}
{{- define "mpreg.host" -}}
{{ regexReplaceAll `^([a-z]+://)?([^/]*@)?([^/?]*).*$` . "${3}" }}
{{- end }}

{{/* The port of monitoring.listen, or nothing if there is none or only a pod knows it. */}}
{{- define "mpreg.monitoringPort" -}}
{{ include "mpreg.expand" (list . ((include "mpreg.config" . | fromJson).monitoring).listen) | regexFind "[0-9]+$" }}
{{- end }}

{{/*
The TCP ports that the bridges dial outside their cluster, as JSON, and whether a variable hides one.
9443 is also where a Service in this Kubernetes leads.
*/}}
{{- define "mpreg.egressPorts" -}}
{{- $config := include "mpreg.config" . | fromJson }}
{{- $links := (include "mpreg.items" $config.links | fromJson).items }}
{{- range $path, $text := include "mpreg.files" . | fromJson }}
{{- if include "mpreg.isPeerFile" (list (include "mpreg.peersFolder" $) $path) }}
{{- $links = append $links (include "mpreg.parseYaml" $text | fromJson) }}
{{- end }}
{{- end }}
{{- $targets := list }}
{{- range $links }}
{{- $targets = concat $targets (include "mpreg.items" (.proxy | default .connect) | fromJson).items }}
{{- end }}
{{- if kindIs "map" $config.alerts }}
{{- with $config.alerts.webhook }}{{ $targets = append $targets (kindIs "map" . | ternary . (dict "url" .)).url }}{{ end }}
{{- end }}
{{- $ports := list 9443 }}
{{- $isGuessed := false }}
{{- range $targets }}
{{- $target := include "mpreg.expand" (list $ .) }}
{{- $host := include "mpreg.host" $target }}
{{- $isGuessed = or $isGuessed (regexMatch `\$[^:.]*$` $host) }}
{{- $ports = append $ports (regexFind `:[0-9]+$` $host | trimPrefix ":" | default (hasPrefix "http://" $target | ternary 80 443) | int) }}
{{- end }}
{{- range .Values.networkPolicy.egressPorts }}{{ $ports = append $ports (int .) }}{{ end }}
{{- dict "ports" (uniq $ports) "isGuessed" $isGuessed | toJson }}
{{- end }}
