{{/* peers_dir as a path in `files`, or nothing. */}}
{{- define "mpreg.peersFolder" -}}
{{- $folder := (include "mpreg.config" . | fromJson).peers_dir | default "" | toString | clean | trimPrefix "/etc/mpreg/" }}
{{- if regexMatch `^[\w-][\w./-]*$` $folder }}{{ $folder }}{{ end }}
{{- end }}

{{/* Not empty if a bridge reads the file as a link: (list PEERS-FOLDER PATH). */}}
{{- define "mpreg.isPeerFile" -}}
{{- if and (eq (dir (last .)) (first .)) (has (ext (last .)) (list ".yaml" ".yml")) }}true{{ end }}
{{- end }}

{{/*
The files beside bridge.yaml as JSON, by path.

Helm merges maps and replaces lists. So after a merge, `files` and folder.known have every file that values-from ever saw, and
folder.files has those that its last run took. The difference was removed from the folder, or is not used.
*/}}
{{- define "mpreg.files" -}}
{{- $folder := .Values.folder | default dict }}
{{- $peers := include "mpreg.peersFolder" . }}
{{- $files := dict }}
{{- range $path, $text := omit .Values.files "bridge.yaml" }}
{{- if or (not $folder.files) (has $path ($folder.files | default list)) }}
{{- $_ := set $files $path $text }}
{{- else if hasKey ($folder.known | default dict) $path }}
{{- else if not (include "mpreg.isPeerFile" (list $peers $path)) }}
{{- $_ := set $files $path $text }}
{{- else }}
{{- fail (printf "the values have the partner %s, but the folder of values-from does not. To remove it, upgrade once without the old values or --reuse-values. To keep it, copy it into the folder, or add --set folder=null" $path) }}
{{- end }}
{{- end }}
{{- toJson $files }}
{{- end }}

{{/* The ConfigMap's key for each path, as JSON. It has __ for /, or is a checksum where that would be ambiguous or too long. */}}
{{- define "mpreg.keys" -}}
{{- $paths := include "mpreg.files" . | fromJson | keys }}
{{- $counts := dict }}
{{- range $paths }}{{ $_ := set $counts (replace "/" "__" .) (get $counts (replace "/" "__" .) | add1) }}{{ end }}
{{- $keys := dict }}
{{- range $paths }}
{{- $key := replace "/" "__" . }}
{{- $isUsable := or (eq $key .) (and (eq (get $counts $key) 1) (le (len $key) 253)) }}
{{- $_ := set $keys . ($isUsable | ternary $key (print "." (sha256sum .))) }}
{{- end }}
{{- toJson $keys }}
{{- end }}

{{/* The data of the ConfigMap. Its keys cannot have a slash; files/sync.sh restores the paths. */}}
{{- define "mpreg.configMapData" -}}
{{- $data := dict }}
{{- $paths := list }}
{{- $keys := include "mpreg.keys" . | fromJson }}
{{- range $path, $text := include "mpreg.files" . | fromJson }}
{{- $_ := set $data (get $keys $path) $text }}
{{- $paths = append $paths (print $path " " (get $keys $path)) }}
{{- end }}
{{- /* A bridge takes a missing folder for a mistake, and would keep its last partner. */}}
{{- with include "mpreg.peersFolder" . }}{{ $paths = append $paths (print . "/") }}{{ end }}
{{- if not .Values.plain }}
{{- $_ := set $data ".paths" (print (join "\n" $paths) "\n") }}
{{- $_ = set $data ".certificate" (include "mpreg.certificateChecksum" .) }}
{{- end -}}
bridge.yaml: |
  {{- include "mpreg.bridgeYaml" . | trim | nindent 2 }}
{{- range $key, $text := $data }}
{{ toYaml (dict $key $text) }}
{{- end }}
{{- end }}

{{/* What partners must know of the certificate. A change is a rollout. */}}
{{- define "mpreg.certificateChecksum" -}}
{{ list .Values.certificate.identity .Values.authority.cert | toJson | sha256sum }}
{{- end }}

{{/* The container that runs files/sync.sh, without its name. */}}
{{- define "mpreg.syncContainer" -}}
image: {{ include "mpreg.image" . }}
{{ include "mpreg.container" . }}
terminationMessagePolicy: FallbackToLogsOnError
{{ include "mpreg.script" (list . "sync.sh") }}
env:
  - {name: CERTIFICATE, value: {{ include "mpreg.certificateChecksum" . | quote }}}
resources:
  {{- .Values.syncResources | default (fromYaml "{requests: {cpu: 10m, memory: 16Mi}, limits: {memory: 64Mi}}") | toYaml | nindent 2 }}
volumeMounts:
  - {name: source, mountPath: /source, readOnly: true}
  - {name: files, mountPath: /etc/mpreg}
{{- end }}
