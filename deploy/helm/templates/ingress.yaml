{{- $ingress := .Values.ingress | default dict }}
{{- if $ingress.enabled }}
{{- if not $ingress.host }}
{{- fail "ingress.enabled needs ingress.host, the name that partners dial" }}
{{- else if not .Values.service.enabled }}
{{- fail "ingress.enabled needs service.enabled" }}
{{- end -}}
# Partners dial bridge N at wss://{{ $ingress.host }}/{{ include "mpreg.name" . }}-N.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "mpreg.metadata" (list . "" "mpreg-link") | nindent 2 }}
  {{- with $ingress.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls:
    - hosts: [{{ quote $ingress.host }}]
      {{- with $ingress.tlsSecret }}
      secretName: {{ quote . }}
      {{- end }}
  rules:
    - host: {{ quote $ingress.host }}
      http:
        paths:
          {{- range $ordinal := until (max 1 .Values.replicas | int) }}
          {{- $service := include "mpreg.metadata" (list $ (print "-link-" $ordinal) "mpreg-link") | fromYaml }}
          - path: /{{ include "mpreg.name" $ }}-{{ $ordinal }}
            pathType: Exact
            backend:
              service: {name: {{ $service.name }}, port: {name: link}}
          {{- end }}
{{- end }}
