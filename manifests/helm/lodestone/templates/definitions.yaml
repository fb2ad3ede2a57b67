{{- /* Helm never upgrades the folder crds, so the definitions are a template. `make reference` writes their file. */}}
{{- if and (include "lodestone.resourceNamespaces" .) (ne (toString .Values.customResources.installDefinitions) "false") }}
{{ .Files.Get "files/definitions.yaml" }}
{{- end }}
