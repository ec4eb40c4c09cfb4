{{/* The labels that select a part of the release: (list $ "mpreg-bridge"). */}}
{{- define "mpreg.selector" -}}
{{- $root := first . -}}
app.kubernetes.io/name: {{ last . }}
{{- if not $root.Values.plain }}
app.kubernetes.io/instance: {{ $root.Release.Name | quote }}
{{- end }}
{{- end }}

{{- define "mpreg.labels" -}}
{{ include "mpreg.selector" . }}
app.kubernetes.io/part-of: mpreg
{{- end }}

{{/* An object's name and labels: (list $ "-suffix" "mpreg-bridge"). */}}
{{- define "mpreg.metadata" -}}
{{- $root := first . -}}
name: {{ print $root.Release.Name (index . 1) }}
{{- if not $root.Values.plain }}
namespace: {{ $root.Release.Namespace | quote }}
{{- end }}
labels:
  {{- include "mpreg.labels" (list $root (last .)) | nindent 2 }}
{{- end }}

{{/* The labels and annotations of a pod: (list $ TEMPLATE-OF-LABELS "mpreg-bridge"). */}}
{{- define "mpreg.podMetadata" -}}
{{- $root := first . -}}
labels:
  {{- include (index . 1) (list $root (last .)) | nindent 2 }}
  {{- with $root.Values.podLabels }}{{ toYaml . | nindent 2 }}{{ end }}
{{- with $root.Values.podAnnotations }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- define "mpreg.image" -}}
{{- if or .Values.plain (regexMatch ":[^/]*$" .Values.image.repository) -}}
{{ .Values.image.repository }}
{{- else -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion | toJson | trimAll "\"" }}
{{- end }}
{{- end }}

{{/* Keys of every pod. With "mpreg.container" they meet the restricted Pod Security level. */}}
{{- define "mpreg.pod" -}}
enableServiceLinks: false
securityContext:
  {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $.Values $key }}
{{ toYaml (dict $key .) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "mpreg.container" -}}
{{- if not .Values.plain -}}
imagePullPolicy: {{ .Values.image.pullPolicy }}
{{ end -}}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* The container of a job, without its command. */}}
{{- define "mpreg.tool" -}}
image: {{ include "mpreg.image" . }}
{{ include "mpreg.container" . }}
terminationMessagePolicy: FallbackToLogsOnError
resources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {memory: 512Mi}
{{- end }}

{{/* The variables that bridge.yaml and node.yaml refer to. */}}
{{- define "mpreg.podVariables" -}}
- name: NAME
  valueFrom: {fieldRef: {fieldPath: metadata.name}}
- name: POD_IP
  valueFrom: {fieldRef: {fieldPath: status.podIP}}
{{- end }}

{{/* Who makes the certificate for links: cronjob, cert-manager or nobody. */}}
{{- define "mpreg.issuer" -}}
{{- $certificate := .Values.certificate -}}
{{- if $certificate.existingSecret -}}
nobody
{{- else if ne $certificate.issuer "auto" -}}
{{ $certificate.issuer }}
{{- else if or $certificate.issuerRef (.Capabilities.APIVersions.Has "cert-manager.io/v1") -}}
cert-manager
{{- else -}}
cronjob
{{- end }}
{{- end }}

{{/* Each issuer has a Secret of its own, so a change of issuer is a rollout. */}}
{{- define "mpreg.certificateSecret" -}}
{{ .Values.certificate.existingSecret | default (print .Release.Name (eq (include "mpreg.issuer" .) "cronjob" | ternary "-tls" "-certificate")) }}
{{- end }}

{{- define "mpreg.authoritySecret" -}}
{{ .Values.authority.existingSecret | default (print .Release.Name "-authority") }}
{{- end }}

{{- define "mpreg.adminSecret" -}}
{{ .Values.admin.existingSecret | default (print .Release.Name "-admin") }}
{{- end }}
