{{/*
`helm upgrade --reuse-values` keeps the defaults of the chart that was installed first, so the templates must work without newer values.
*/}}

{{/* The name of the StatefulSet, and the prefix of all other names. */}}
{{- define "mpreg.name" -}}
{{ .Values.fullnameOverride | default .Release.Name }}
{{- end }}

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

{{/* An object's name and labels: (list $ "-suffix" "mpreg-bridge" [MORE-LABELS]). */}}
{{- define "mpreg.metadata" -}}
{{- $root := first . -}}
name: {{ print (include "mpreg.name" $root) (index . 1) }}
{{- if not $root.Values.plain }}
namespace: {{ $root.Release.Namespace | quote }}
{{- end }}
{{- $labels := include "mpreg.labels" (list $root (index . 2)) | fromYaml }}
{{- if not $root.Values.plain }}
{{- $_ := set $labels "app.kubernetes.io/version" $root.Chart.AppVersion }}
{{- $_ = set $labels "app.kubernetes.io/managed-by" $root.Release.Service }}
{{- $_ = set $labels "helm.sh/chart" (print $root.Chart.Name "-" $root.Chart.Version | replace "+" "_" | trunc 63) }}
{{- end }}
labels:
  {{- merge $labels (slice . 3 | first | default dict) ($root.Values.commonLabels | default dict) | toYaml | nindent 2 }}
{{- end }}

{{/*
The labels and annotations of a pod: (list $ TEMPLATE-OF-LABELS "mpreg-bridge" [ANNOTATIONS [LABELS]]).
A changed label restarts a pod. So none has the chart's version, and nodes, which may have an image of their own, have no version at all.
*/}}
{{- define "mpreg.podMetadata" -}}
{{- $root := first . -}}
{{- $labels := include (index . 1) (list $root (index . 2)) | fromYaml }}
{{- if not (or $root.Values.plain (eq (index . 2) "mpreg-node")) }}
{{- $_ := set $labels "app.kubernetes.io/version" $root.Chart.AppVersion }}
{{- end -}}
labels:
  {{- merge $labels (gt (len .) 4 | ternary (last .) dict | default dict) ($root.Values.podLabels | default dict) ($root.Values.commonLabels | default dict) | toYaml | nindent 2 }}
{{- with merge (slice . 3 | first | default dict) ($root.Values.podAnnotations | default dict) }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- define "mpreg.image" -}}
{{- if .Values.image.digest -}}
{{ regexReplaceAll "@.*$" .Values.image.repository "" }}@{{ .Values.image.digest }}
{{- else if or .Values.plain (regexMatch ":[^/]*$" .Values.image.repository) -}}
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
{{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" "hostAliases" "dnsPolicy" "dnsConfig" }}
{{- with get $.Values $key }}
{{ toYaml (dict $key .) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "mpreg.container" -}}
{{- if not .Values.plain -}}
imagePullPolicy: {{ .Values.image.pullPolicy }}
{{ end -}}
{{- $context := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
{{- range $key, $value := .Values.containerSecurityContext }}{{ $_ := set $context $key $value }}{{ end -}}
securityContext:
  {{- toYaml $context | nindent 2 }}
{{- end }}

{{- define "mpreg.serviceAccount" -}}
{{- $account := .Values.serviceAccount | default dict }}
{{- $account.name | default (dig "create" true $account | ternary (include "mpreg.name" .) "default") }}
{{- end }}

{{/*
The account, if any, of a pod that does not use the Kubernetes API.
The API server copies serviceAccountName to its old alias and back. Unless Helm owns both, a rollback cannot remove the account.
*/}}
{{- define "mpreg.account" -}}
{{- with . -}}
serviceAccountName: {{ quote . }}
serviceAccount: {{ quote . }}
{{ end -}}
automountServiceAccountToken: false
{{- end }}

{{/* The constraints, for a part of the release: (list $ "mpreg-bridge"). One without a selector counts the pods of that part. */}}
{{- define "mpreg.topologySpread" -}}
{{- $selector := dict "matchLabels" (include "mpreg.selector" . | fromYaml) }}
{{- $constraints := list }}
{{- range (first .).Values.topologySpreadConstraints }}
{{- $constraints = append $constraints (set (deepCopy .) "labelSelector" (.labelSelector | default $selector)) }}
{{- end }}
{{- with $constraints }}{{ toYaml (dict "topologySpreadConstraints" .) }}{{ end }}
{{- end }}

{{/* A container's command that runs scripts of the folder `files` as one: (list $ NAME…). */}}
{{- define "mpreg.script" -}}
{{- $root := first . -}}
command:
  - sh
  - -c
  - |
    {{- range rest . }}{{ $root.Files.Get (print "files/" .) | trim | nindent 4 }}{{ end }}
{{- end }}

{{/*
The end of a hook's name: (list $ "-suffix" CONTENT). Helm replaces a hook, but `kubectl apply` cannot change a Job or a Pod.
`helm template` renders an install, so there each content has a name of its own.
*/}}
{{- define "mpreg.hookSuffix" -}}
{{- index . 1 }}{{ if not (first .).Release.IsUpgrade }}-{{ last . | toJson | sha256sum | trunc 8 }}{{ end }}
{{- end }}

{{/* The account of a job, with rights on one Secret: (list $ "renew" SECRET VERBS). */}}
{{- define "mpreg.secretWriter" -}}
{{- $root := first . }}
{{- $name := print (include "mpreg.name" $root) "-" (index . 1) }}
{{- $metadata := include "mpreg.metadata" (list $root (print "-" (index . 1)) (print "mpreg-" (index . 1))) -}}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- $metadata | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- $metadata | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [secrets], resourceNames: [{{ index . 2 }}], verbs: {{ last . | toJson }}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- $metadata | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote $root.Release.Namespace }}}
{{- end }}

{{/* The metadata of a Job or a CronJob: (list $ "-suffix" "mpreg-check" [ANNOTATIONS]). */}}
{{- define "mpreg.jobMetadata" -}}
{{- $jobs := (first .).Values.jobs | default dict }}
{{- include "mpreg.metadata" (append (slice . 0 3) $jobs.labels) }}
{{- with merge (slice . 3 | first | default dict) ($jobs.annotations | default dict) }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* The labels and annotations of a job's pod: (list $ "mpreg-check"). */}}
{{- define "mpreg.jobPodMetadata" -}}
{{- $root := first . }}
{{- $jobs := $root.Values.jobs | default dict }}
{{- include "mpreg.podMetadata" (list $root "mpreg.selector" (last .) (deepCopy ($jobs.podAnnotations | default dict)) $jobs.podLabels) }}
{{- end }}

{{/*
The jobs that keep a Secret filled: (list $ "renew" "-issue" TEMPLATE-OF-POD-SPEC).
`kubectl apply` never runs a Job again. So the Job tries until it succeeds, and the CronJob repairs what is lost later.
*/}}
{{- define "mpreg.secretJobs" -}}
{{- $root := first . }}
{{- $part := print "mpreg-" (index . 1) }}
{{- $pod := include "mpreg.jobPodMetadata" (list $root $part) }}
{{- $spec := include (last .) $root }}
{{- $cron := include "mpreg.jobMetadata" (list $root (print "-" (index . 1)) $part) -}}
---
# Runs at each install and upgrade. A Job cannot be changed, so each has a new name.
apiVersion: batch/v1
kind: Job
metadata:
  {{- $version := print $pod $spec $root.Release.Revision | sha256sum | trunc 8 }}
  {{- include "mpreg.jobMetadata" (list $root (print (index . 2) "-" $version) $part) | nindent 2 }}
spec:
  backoffLimit: 2147483647
  template:
    metadata:
      {{- $pod | nindent 6 }}
    spec:
      restartPolicy: OnFailure
      {{- $spec | nindent 6 }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- $cron | nindent 2 }}
spec:
  schedule: {{ quote $root.Values.certificate.schedule }}
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  jobTemplate:
    {{- with $root.Values.jobs | default dict }}
    {{- if or .labels .annotations }}
    metadata:
      {{- $labels := merge (include "mpreg.labels" (list $root $part) | fromYaml) (.labels | default dict) }}
      {{- dict "labels" $labels "annotations" (.annotations | default dict) | toYaml | nindent 6 }}
    {{- end }}
    {{- end }}
    spec:
      backoffLimit: 4
      activeDeadlineSeconds: 1800
      template:
        metadata:
          {{- $pod | nindent 10 }}
        spec:
          restartPolicy: Never
          {{- $spec | nindent 10 }}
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
{{ .Values.certificate.existingSecret | default (print (include "mpreg.name" .) (eq (include "mpreg.issuer" .) "cronjob" | ternary "-tls" "-certificate")) }}
{{- end }}

{{- define "mpreg.authoritySecret" -}}
{{ .Values.authority.existingSecret | default (print (include "mpreg.name" .) "-authority") }}
{{- end }}

{{- define "mpreg.adminSecret" -}}
{{ .Values.admin.existingSecret | default (print (include "mpreg.name" .) "-admin") }}
{{- end }}
