{{- $issuer := include "mpreg.issuer" . }}
{{- $certificate := .Values.certificate }}
{{- if and (ne $issuer "nobody") (not $certificate.identity) }}
{{- fail "certificate.identity is missing: pass the output of values-from, or set it or certificate.existingSecret" }}
{{- end }}
{{- if and (eq $issuer "cronjob") $certificate.issuerRef }}
{{- fail "certificate.issuerRef needs cert-manager, but certificate.issuer is cronjob" }}
{{- end }}

{{- if or (eq $issuer "nobody") $certificate.issuerRef .Values.authority.existingSecret }}
{{- if .Values.authority.key }}
{{- fail "authority.key is not used, but Helm would store it in its release records: add --set authority.key=, and keep authority/ca.key out of a folder that you commit" }}
{{- end }}
{{- else }}
{{- if not (and .Values.authority.cert .Values.authority.key) }}
{{- fail "nobody can issue the certificate: set authority.cert and authority.key, authority.existingSecret, certificate.issuerRef or certificate.existingSecret" }}
{{- end }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "mpreg.metadata" (list . "-authority" "mpreg-renew") | nindent 2 }}
type: kubernetes.io/tls
data:
  tls.crt: {{ b64enc .Values.authority.cert }}
  tls.key: {{ b64enc .Values.authority.key }}
{{- end }}

{{- if eq $issuer "cert-manager" }}
{{- if not $certificate.issuerRef }}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  {{- include "mpreg.metadata" (list . "" "mpreg-renew") | nindent 2 }}
spec:
  ca: {secretName: {{ include "mpreg.authoritySecret" . }}}
{{- end }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "mpreg.metadata" (list . "" "mpreg-renew") | nindent 2 }}
spec:
  secretName: {{ include "mpreg.certificateSecret" . }}
  dnsNames: [{{ quote $certificate.identity }}]
  duration: {{ mul $certificate.days 24 }}h
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
  issuerRef: {{ $certificate.issuerRef | default (dict "name" (include "mpreg.name" .) "kind" "Issuer") | toJson }}
{{- end }}
