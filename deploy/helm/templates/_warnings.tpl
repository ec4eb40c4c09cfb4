{{/* The dotted paths of a list that exist in a map, with spaces between: (list MAP PATHS). */}}
{{- define "mpreg.presentKeys" -}}
{{- range $path := last . }}
{{- $value := first $ }}
{{- range splitList "." $path }}{{ if kindIs "map" $value }}{{ $value = index $value . }}{{ else }}{{ $value = first list }}{{ end }}{{ end }}
{{- if not (kindIs "invalid" $value) }}{{ $path }} {{ end }}
{{- end }}
{{- end }}

{{/* A line for each value that has no effect, or may have changed. They are no errors, since the chart of 0.4.0 took most of them. */}}
{{- define "mpreg.warnings" -}}
{{- $values := .Values }}
{{- $ignored := dict }}
{{- $own := list "bridge.name" "cluster.listen" "cluster.advertise" "cluster.tls" "tls.cert_file" "tls.key_file" "link_listen" "admin" "state_dir" "watch_files" }}
{{- range include "mpreg.presentKeys" (list $values.config $own) | splitList " " | compact }}
{{- $_ := set $ignored (print "config." .) "the chart sets it" }}
{{- end }}
{{- /* Not the keys that `mpregctl init` writes. */}}
{{- $admin := (get $values.files "bridge.yaml" | fromYaml).admin }}
{{- range $key, $_ := omit (kindIs "map" $admin | ternary $admin dict) "listen" "token_file" }}
{{- $_ := set $ignored (printf "admin.%s of bridge.yaml" $key) "the chart sets the admin interface" }}
{{- end }}
{{- $own = list "node.cluster_id" "node.listen" "node.advertise" "node.seeds" "node.tls" "admin" "watch_files" }}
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
{{- end }}
