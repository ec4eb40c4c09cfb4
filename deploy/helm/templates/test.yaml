# `helm test`: each bridge has joined its cluster, and all its enabled links are up.
apiVersion: v1
kind: Pod
metadata:
  {{- include "mpreg.metadata" (list . "-test" "mpreg-test") | nindent 2 }}
    {{- with .Values.podLabels }}{{ toYaml . | nindent 4 }}{{ end }}
  annotations:
    {{- with .Values.podAnnotations }}{{ toYaml . | nindent 4 }}{{ end }}
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  {{- include "mpreg.pod" . | nindent 2 }}
  containers:
    - name: test
      {{- include "mpreg.tool" . | nindent 6 }}
      # The retries outlast a cached DNS answer.
      command:
        - sh
        - -ec
        - |
          for pod in{{ range until (int .Values.replicas) }} {{ $.Release.Name }}-{{ . }}{{ end }}; do
              echo "$pod:"
              curl --silent --show-error --fail-with-body --max-time 3 --retry 20 --retry-delay 2 --retry-all-errors --cacert /admin/admin-ca.pem \
                  --connect-to "::$pod.{{ .Release.Name }}:" https://{{ .Release.Name }}:9180/readyz
          done
      volumeMounts:
        - {name: admin, mountPath: /admin, readOnly: true}
  volumes:
    - name: admin
      secret:
        secretName: {{ include "mpreg.adminSecret" . }}
        items: [{key: admin-ca.pem, path: admin-ca.pem}]
