{{- define "mpreg.renewPod" -}}
serviceAccountName: {{ include "mpreg.name" . }}-renew
{{ include "mpreg.pod" . }}
containers:
  - name: renew
    {{- include "mpreg.tool" . | nindent 4 }}
    {{- include "mpreg.script" (list . "secret.sh" "renew.sh") | nindent 4 }}
    env:
      - {name: IDENTITY, value: {{ quote .Values.certificate.identity }}}
      - {name: DAYS, value: {{ quote .Values.certificate.days }}}
      - {name: CERTIFICATE, value: {{ include "mpreg.certificateChecksum" . | quote }}}
      - {name: SECRET, value: {{ include "mpreg.certificateSecret" . }}}
      {{- /* Only the certificates: a key that was pasted beside them must not appear in a pod's spec. */}}
      {{- $trusted := regexFindAll `-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----` (.Values.authority.cert | default "") -1 }}
      - {name: AUTHORITY, value: {{ join "\n" $trusted | quote }}}
    volumeMounts:
      - {name: authority, mountPath: /authority, readOnly: true}
      - {name: current, mountPath: /current, readOnly: true}
      - {name: scratch, mountPath: /tmp}
volumes:
  - {name: authority, secret: {secretName: {{ include "mpreg.authoritySecret" . }}, defaultMode: 0440}}
  - {name: current, secret: {secretName: {{ include "mpreg.certificateSecret" . }}, defaultMode: 0440}}
  - {name: scratch, emptyDir: {medium: Memory}}
{{- end }}

{{- if eq (include "mpreg.issuer" .) "cronjob" }}
# The jobs below own the data, so an upgrade or a rollback never brings an old certificate back.
apiVersion: v1
kind: Secret
metadata:
  {{- include "mpreg.metadata" (list . "-tls" "mpreg-bridge") | nindent 2 }}
{{ include "mpreg.secretWriter" (list . "renew" (include "mpreg.certificateSecret" .) (list "patch")) }}
{{ include "mpreg.secretJobs" (list . "renew" "-issue" "mpreg.renewPod") }}
{{- end }}
