{{- if not .Values.admin.existingSecret -}}
# Tokens and the certificate of the admin interface. They do not depend on the certificate for links, so mpregctl works when that is bad.
apiVersion: v1
kind: Secret
metadata:
  {{- include "mpreg.metadata" (list . "-admin" "mpreg-bridge") | nindent 2 }}
data:
  {{- with (lookup "v1" "Secret" .Release.Namespace (include "mpreg.adminSecret" .)).data }}
  {{- toYaml . | nindent 2 }}
  {{- else }}
  {{- $authority := genCA (print .Release.Name "-admin") 3650 }}
  {{- $certificate := genSignedCert .Release.Name (list "127.0.0.1" "::1") (list .Release.Name) 3650 $authority }}
  admin-ca.pem: {{ b64enc $authority.Cert }}
  admin.key: {{ b64enc $certificate.Key }}
  admin.pem: {{ b64enc $certificate.Cert }}
  read-token: {{ randAlphaNum 48 | b64enc }}
  token: {{ randAlphaNum 48 | b64enc }}
  {{- end }}
{{- end }}
