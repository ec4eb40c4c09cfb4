{{- range .Values.extraObjects }}
{{- $object := tpl (toYaml .) $ | fromYaml }}
{{- with $object.Error }}{{ fail (print "an item of extraObjects is not valid YAML: " .) }}{{ end }}
---
{{ merge $object (dict "metadata" (dict "labels" (include "mpreg.metadata" (list $ "" "mpreg-extra") | fromYaml).labels)) | toYaml }}
{{- end }}
