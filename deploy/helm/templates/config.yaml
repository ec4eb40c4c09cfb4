apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "mpreg.metadata" (list . (include "mpreg.configMap" . | trimPrefix .Release.Name) "mpreg-bridge") | nindent 2 }}
data:
  {{- include "mpreg.files" . | nindent 2 }}
