{{/* The dotted paths of a list that exist in a map, with spaces between: (list MAP PATHS). */}}
{{- define "mpreg.presentKeys" -}}
{{- range $path := last . }}
{{- $value := first $ }}
{{- range splitList "." $path }}{{ if kindIs "map" $value }}{{ $value = index $value . }}{{ else }}{{ $value = first list }}{{ end }}{{ end }}
{{- if not (kindIs "invalid" $value) }}{{ $path }} {{ end }}
{{- end }}
{{- end }}

{{/* The bytes of a size such as 1Gi, 1.5GiB or 500MB; 0 for other text. */}}
{{- define "mpreg.bytes" -}}
{{- $text := kindIs "string" . | ternary . (int64 .) | toString }}
{{- $bytes := regexFind "^[0-9.]+" $text | float64 }}
{{- range until (get (dict "K" 1 "M" 2 "G" 3 "T" 4 "P" 5) (regexFind "[KMGTP]" (upper $text)) | int) }}
{{- $bytes = mulf $bytes (contains "i" $text | ternary 1024 1000) }}
{{- end }}
{{- int64 $bytes }}
{{- end }}

{{/* A line if the backlogs of the policies do not fit on the volume. A policy counts once for each link that it names, so a pattern counts too little. */}}
{{- define "mpreg.volumeWarning" -}}
{{- $needed := 0 }}
{{- range $text := include "mpreg.files" . | fromJson }}
{{- $policy := contains "keep" (toString $text) | ternary (toString $text) "{}" | include "mpreg.parseYaml" | fromJson }}
{{- if include "mpreg.presentKeys" (list $policy (list "topics.export.rules")) }}
{{- $links := kindIs "slice" $policy.links | ternary $policy.links (list 1) | len }}
{{- range kindIs "slice" $policy.topics.export.rules | ternary $policy.topics.export.rules list }}
{{- if include "mpreg.presentKeys" (list . (list "keep.for")) }}
{{- $needed = div (include "mpreg.bytes" (.keep.size | default "1GiB") | mul 6) 5 | add 4194304 | mul $links | add $needed }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- $total := include "mpreg.bytes" ((include "mpreg.config" . | fromJson).state_max | default "256MiB") | add $needed }}
{{- if and $needed (not .Values.persistence.enabled) }}
warning: persistence.enabled is false, so a replaced pod loses the backlogs of the rules with keep
{{- else if and $needed (gt $total (include "mpreg.bytes" .Values.persistence.size | int64)) }}
warning: the volume of {{ .Values.persistence.size }} fills before the backlogs do: install with persistence.size={{ divf $total 1073741824 | ceil }}Gi or more, or lower keep.size
{{- end }}
{{- end }}

{{/* A line for each connection of the configuration that the NetworkPolicy may block. */}}
{{- define "mpreg.networkWarnings" -}}
{{- $config := include "mpreg.config" . | fromJson }}
{{- if and (include "mpreg.egressPorts" . | fromJson).isGuessed (not .Values.networkPolicy.egressPorts) }}
warning: a variable hides the port of a partner, proxy or webhook, so the NetworkPolicy may block it: list the port in networkPolicy.egressPorts
{{- end }}
{{- if and ($config.monitoring).listen (not (include "mpreg.monitoringPort" .)) }}
warning: a variable hides the port of monitoring.listen, so it stays closed to networkPolicy.admin: write the port as a number
{{- end }}
{{- if not (regexMatch `"(namespaceSelector|ipBlock)"` (toJson .Values.networkPolicy.cluster)) }}
{{- range $config.cluster.seeds }}
{{- $host := include "mpreg.expand" (list $ .) | include "mpreg.host" }}
{{- /* SERVICE and POD.SERVICE are names in this namespace. */}}
{{- if and (regexMatch `\..*\.|^\[` $host) (not (regexMatch (printf `\$|\.%s(\.svc\b|:|$)` $.Release.Namespace) $host)) }}
warning: the NetworkPolicy blocks the seed {{ $host }}, unless that is a pod of this namespace: list the cluster's servers in networkPolicy.cluster
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* A line for each value that has no effect, or may have changed. */}}
{{- define "mpreg.warnings" -}}
{{- $values := .Values }}
{{- $ignored := dict }}
{{- $own := list "bridge.name" "cluster.listen" "cluster.advertise" "cluster.tls" "cluster.token_file" "cluster.gossip_secret_file" "tls.cert_file" "tls.key_file" "link_listen" "admin" "state_dir" "watch_files" }}
{{- range include "mpreg.presentKeys" (list $values.config $own) | splitList " " | compact }}
{{- $_ := set $ignored (print "config." .) "the chart sets it" }}
{{- end }}
{{- /* Not the keys that `mpregctl init` writes. */}}
{{- $admin := (get $values.files "bridge.yaml" | include "mpreg.parseYaml" | fromJson).admin }}
{{- range $key, $_ := omit (kindIs "map" $admin | ternary $admin dict) "listen" "token_file" }}
{{- $_ := set $ignored (printf "admin.%s of bridge.yaml" $key) "the chart sets the admin interface" }}
{{- end }}
{{- $own = list "node.cluster_id" "node.listen" "node.advertise" "node.seeds" "node.tls" "node.token_file" "node.gossip_secret_file" "admin" "watch_files" }}
{{- range include "mpreg.presentKeys" (list $values.node.config $own) | splitList " " | compact }}
{{- $_ := set $ignored (print "node.config." .) "the chart sets it" }}
{{- end }}
{{- $account := $values.serviceAccount | default dict }}
{{- $rules := list
  (list "image.tag" (and $values.image.tag (or $values.image.digest (regexMatch ":[^/]*$" $values.image.repository))) "the image has a tag or a digest already")
  (list "certificate.issuerRef" (and $values.certificate.issuerRef $values.certificate.existingSecret) "certificate.existingSecret is set")
  (list "authority.existingSecret" (and $values.authority.existingSecret (or $values.certificate.issuerRef $values.certificate.existingSecret)) "the certificate has another issuer")
  (list "serviceAccount.annotations" (and $account.annotations (not (dig "create" true $account))) "serviceAccount.create is false")
  (list "persistence.storageClass" (and $values.persistence.storageClass (not $values.persistence.enabled)) "persistence.enabled is false")
  (list "monitoring.labels" (and $values.monitoring.labels (not (or $values.monitoring.serviceMonitor $values.monitoring.prometheusRule $values.monitoring.dashboard))) "no object of monitoring is enabled") }}
{{- range $key := list "nodePorts" "loadBalancerIPs" "annotations" "spec" }}
{{- $rules = append $rules (list (print "service." $key) (and (get $values.service $key) (not $values.service.enabled)) "service.enabled is false") }}
{{- end }}
{{- range $key, $value := omit ($values.ingress | default dict) "enabled" }}
{{- $rules = append $rules (list (print "ingress." $key) (and $value (not $values.ingress.enabled)) "ingress.enabled is false") }}
{{- end }}
{{- range $key := list "image" "files" "env" "metrics" "serviceAccountName" }}
{{- $rules = append $rules (list (print "node." $key) (and (get $values.node $key) (not $values.node.enabled)) "node.enabled is false") }}
{{- end }}
{{- range $key := list "name" "instance" "version" }}
{{- range $name := list "commonLabels" "podLabels" }}
{{- $rules = append $rules (list (printf "app.kubernetes.io/%s in %s" $key $name) (hasKey (get $values $name | default dict) (print "app.kubernetes.io/" $key)) "the chart sets it") }}
{{- end }}
{{- end }}
{{- range $rules }}{{ if index . 1 }}{{ $_ := set $ignored (first .) (last .) }}{{ end }}{{ end }}
{{- range $key, $reason := $ignored }}
warning: {{ $key }} is ignored: {{ $reason }}
{{- end }}
{{- $numbers := print (include "mpreg.unquotedNames" (list "config" "" $values.config)) (include "mpreg.unquotedNames" (list "node.config" "" $values.node.config)) }}
{{- range splitList " " $numbers | compact }}
warning: {{ . }} must be text, but Helm has read it as a number, which turns 010 into 8 and 1.0 into 1: put it in quotes
{{- end }}
{{- include "mpreg.volumeWarning" . }}
{{- if $values.networkPolicy.enabled }}{{ include "mpreg.networkWarnings" . }}{{ end }}
{{- end }}
