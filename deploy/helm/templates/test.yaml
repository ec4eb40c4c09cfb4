# `helm test`: each bridge uses the files of the release, has joined its cluster, and all its enabled links are up.
{{- $pod := include "mpreg.testPod" . }}
apiVersion: v1
kind: Pod
metadata:
  {{- $metadata := include "mpreg.metadata" (list . (include "mpreg.hookSuffix" (list . "-test" $pod)) "mpreg-test") | fromYaml }}
  {{- $hook := dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation" "helm.sh/hook-output-log-policy" "hook-failed" }}
  {{- merge (dict "annotations" $hook) (include "mpreg.jobPodMetadata" (list . "mpreg-test") | fromYaml) $metadata | toYaml | nindent 2 }}
spec:
  {{- $pod | nindent 2 }}

{{- define "mpreg.testPod" -}}
restartPolicy: Never
{{ include "mpreg.account" (include "mpreg.serviceAccount" .) }}
{{ include "mpreg.pod" . }}
containers:
  - name: test
    {{- include "mpreg.tool" . | nindent 4 }}
    {{- include "mpreg.script" (list . "test.sh") | nindent 4 }}
    env:
      - {name: NAME, value: {{ include "mpreg.name" . }}}
      - {name: PODS, value: "{{ range until (int .Values.replicas) }}{{ include "mpreg.name" $ }}-{{ . }} {{ end }}"}
      - {name: DIGEST, value: {{ print (include "mpreg.bridgeYaml" . | trim) "\n" | sha256sum | quote }}}
    volumeMounts:
      - {name: admin, mountPath: /admin, readOnly: true}
volumes:
  - name: admin
    secret:
      secretName: {{ include "mpreg.adminSecret" . }}
      items: [{key: admin-ca.pem, path: admin-ca.pem}, {key: read-token, path: read-token}]
{{- end }}
