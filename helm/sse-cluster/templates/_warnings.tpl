{{/* Warnings for NOTES.txt about values that the chart accepts, but that are probably mistakes. */}}

{{- define "sse.warnings" -}}
{{- include "sse.packWarning" . -}}
{{- include "sse.pluginWarnings" . -}}
{{- include "sse.exampleWarnings" . -}}
{{- include "sse.subPathWarnings" . -}}
{{- end -}}

{{/* Helm renders the notes before it applies the upgrade, so the live ConfigMap still has the previous configuration. */}}
{{- define "sse.packWarning" -}}
{{- if and .Release.IsUpgrade (eq (include "sse.transport" .) "nats") -}}
{{- $before := lookup "v1" "ConfigMap" .Release.Namespace (include "sse.fullname" .) | dig "data" "config.json" "{}" | fromJson -}}
{{- $after := include "sse.config" . | fromJson -}}
{{- $packed := dig "nats" "pack" false $before -}}
{{- $stream := dig "nats" "stream" "sse" $after -}}
{{- $same := and (eq (default "" $before.transport) "nats") (eq (dig "nats" "stream" "sse" $before) $stream) -}}
{{- if and $same (ne $packed (dig "nats" "pack" false $after)) }}

WARNING: config.nats.pack has changed, but the stream "{{ $stream }}" was in use with pack: {{ $packed }}. Pods cannot become ready
on a stream of the other format. Undo this change with `helm rollback {{ .Release.Name }}`, or also set a new
config.nats.stream during planned downtime. The history stays in the old stream. See "Packs" in
docs/internals/formats.md.
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Not an error, because a custom image may contain the plugin. */}}
{{- define "sse.pluginWarnings" -}}
{{- if not .Values.extraPlugins -}}
{{- range $kind, $shipped := dict "input" (list "postgres" "kafka") "filter" (list "schema") -}}
{{- range (include "sse.list" (get $.Values.config $kind) | fromJson).list -}}
{{- if not (has . $shipped) }}

WARNING: config.{{ $kind }} names the plugin "{{ . }}", but the standard image has only {{ join " and " $shipped }}. Pods will not
start unless your image contains it. Correct the name, or add the plugin to extraPlugins.
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The example secrets of the chart and the manual. tests/repository/placeholders.test.mjs checks this pattern. */}}
{{- define "sse.exampleSecrets" -}}
replace-this|replace-by-your|for-local-development-only|at-least-thirty-two-bytes-of-your-own|changethismercurehubjwtsecretkey|:change-me@|:password@
{{- end -}}

{{- define "sse.exampleWarnings" -}}
{{- $secrets := pick .Values.secret "clusterSecret" "gossipKey" "jwtSecret" -}}
{{- range $name, $content := .Values.secret.files }}{{ $_ := set $secrets (print "files." $name) $content }}{{ end -}}
{{- range $name, $content := $secrets -}}
{{- if regexMatch (include "sse.exampleSecrets" $) (lower $content) }}

NOTE: secret.{{ $name }} is a publicly known example value. Replace it with a secret of your own.
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "sse.subPathWarnings" -}}
{{- $config := include "sse.config" . -}}
{{- range .Values.extraVolumeMounts -}}
{{- if and (or .subPath .subPathExpr) (contains (toJson .mountPath) $config) }}

NOTE: {{ .mountPath }} is mounted with subPath, so Kubernetes never updates it in a running pod. To rotate a
credential without a restart, mount its directory instead.
{{- end -}}
{{- end -}}
{{- end -}}
