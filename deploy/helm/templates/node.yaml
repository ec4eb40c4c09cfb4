{{/* The operator's configuration of the nodes as JSON. Their admin port is on loopback, so Prometheus needs the monitoring port. */}}
{{- define "mpreg.nodeConfig" -}}
{{- $config := deepCopy .Values.node.config }}
{{- if .Values.node.metrics }}
{{- $config = merge $config (dict "monitoring" (dict "listen" (print (include "mpreg.anyAddress" .) ":9181"))) }}
{{- end }}
{{- toJson $config }}
{{- end }}

{{/* The data of the nodes' ConfigMap. */}}
{{- define "mpreg.nodeFiles" -}}
{{- $cluster := (include "mpreg.config" . | fromJson).cluster }}
{{- $seeds := rest $cluster.seeds }}
{{- range until (min .Values.replicas 2 | int) }}
{{- $seeds = append $seeds (printf "%s://%s-%d.%s.%s.svc:9100" (include "mpreg.scheme" $) (include "mpreg.name" $) . (include "mpreg.name" $) $.Release.Namespace) }}
{{- end }}
{{- $config := merge (include "mpreg.nodeConfig" . | fromJson) (dict "node" dict "leave_time" "35s" "log" (dict "format" "json")) -}}
node.yaml: |
  node:
    {{- set (merge (dict "seeds" $seeds) (omit $config.node "listen" "advertise" "tls" "token_file" "gossip_secret_file")) "cluster_id" $cluster.cluster_id | toYaml | nindent 4 }}
    {{- include "mpreg.member" (list . (print (include "mpreg.name" .) "-nodes") 9101) | nindent 4 }}
  admin: {listen: "127.0.0.1:9180"}
  watch_files: true
  {{- omit $config "node" "admin" "watch_files" | toYaml | nindent 2 }}
{{- with .Values.node.files }}{{ toYaml . | nindent 0 }}{{ end }}
{{- end }}

{{/*
Whether a node waits before it stops, which helps only beside another. A change of that restarts the nodes.
So installed nodes never lose the delay, and several that node.image holds at their image get it with the next one.
*/}}
{{- define "mpreg.nodeDelaysStop" -}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace (print (include "mpreg.name" .) "-node") }}
{{- $container := dig "spec" "template" "spec" "containers" (list dict) $installed | first }}
{{- $isHeld := and (gt (dig "spec" "replicas" 0 $installed | int) 1) (eq (toString $container.image) (toString .Values.node.image)) }}
{{- if or $container.lifecycle (and (gt (int .Values.node.replicas) 1) (not $isHeld)) }}true{{ end }}
{{- end }}

{{- if .Values.node.enabled }}
{{- $cluster := (include "mpreg.config" . | fromJson).cluster }}
{{- $metadata := include "mpreg.metadata" (list . "-node" "mpreg-node") }}
{{- $selector := include "mpreg.selector" (list . "mpreg-node") }}
{{- $config := include "mpreg.nodeConfig" . | fromJson }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- $metadata | nindent 2 }}
data:
  {{- include "mpreg.nodeFiles" . | nindent 2 }}
---
# For clients, and the bridges' seed. A node becomes ready only after it has met another member, so it dials the bridges too.
apiVersion: v1
kind: Service
metadata:
  {{- $metadata | nindent 2 }}
spec:
  {{- /* This would also publish a node that stops. Only a single node has no other to take its clients. */}}
  {{- if le (int .Values.node.replicas) 1 }}
  publishNotReadyAddresses: true
  {{- end }}
  selector:
    {{- $selector | nindent 4 }}
  ports:
    - {name: cluster, port: 9101, targetPort: cluster}
---
# A name for each node.
apiVersion: v1
kind: Service
metadata:
  {{- include "mpreg.metadata" (list . "-nodes" "mpreg-node") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- $selector | nindent 4 }}
  ports:
    - {name: cluster, port: 9101, targetPort: cluster}
    {{- if .Values.node.metrics }}
    - {name: monitoring, port: {{ regexFind "[0-9]+$" $config.monitoring.listen }}}
    {{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- $metadata | nindent 2 }}
spec:
  replicas: {{ .Values.node.replicas }}
  serviceName: {{ include "mpreg.name" . }}-nodes
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
  template:
    metadata:
      {{- /* What a reload does not apply: a worker does not read its modules again. */}}
      {{- $restart := list $cluster.cluster_id (pick .Values.cluster "ipFamily" "tlsSecret") .Values.node.files (omit $config "functions" "workers" "log") | toJson | sha256sum }}
      {{- include "mpreg.podMetadata" (list . "mpreg.labels" "mpreg-node" (dict "checksum/restart" $restart)) | nindent 6 }}
    spec:
      {{- include "mpreg.account" .Values.node.serviceAccountName | nindent 6 }}
      {{- with include "mpreg.topologySpread" (list . "mpreg-node") }}{{ nindent 6 . }}{{ end }}
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      {{- include "mpreg.pod" . | nindent 6 }}
      containers:
        - name: mpreg-node
          image: {{ .Values.node.image | default (include "mpreg.image" .) }}
          command: [mpreg-node, --config, /etc/mpreg/node.yaml]
          env:
            {{- include "mpreg.podVariables" . | nindent 12 }}
            {{- with .Values.node.env }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - {name: cluster, containerPort: 9101}
          readinessProbe:
            exec:
              command: [curl, --silent, --fail-with-body, "http://127.0.0.1:9180/readyz"]
            periodSeconds: 5
            timeoutSeconds: 5
          {{- if include "mpreg.nodeDelaysStop" . }}
          # The node serves on until no machine sends it new clients.
          lifecycle:
            preStop:
              exec:
                command: [sleep, "5"]
          {{- end }}
          resources:
            {{- toYaml .Values.node.resources | nindent 12 }}
          {{- include "mpreg.container" . | nindent 10 }}
          volumeMounts:
            - {name: files, mountPath: /etc/mpreg, readOnly: true}
            - {name: scratch, mountPath: /tmp}
      volumes:
        - name: files
          projected:
            defaultMode: 0550
            sources:
              - configMap: {name: {{ include "mpreg.name" . }}-node}
              {{- include "mpreg.clusterSource" . | indent 14 }}
        - {name: scratch, emptyDir: {}}
{{- end }}
