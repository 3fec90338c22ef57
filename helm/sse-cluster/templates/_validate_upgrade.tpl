{{/* Changes of a running release that its pods would not get over. */}}

{{- define "sse.validateUpgrade" -}}
{{- if .Release.IsUpgrade -}}
{{- $name := include "sse.fullname" . -}}
{{- $live := lookup "v1" "ConfigMap" .Release.Namespace $name -}}
{{- $before := dig "data" "config.json" "{}" $live | fromJson -}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
{{- if not (or $set .Values.allowSplit) }}{{ include "sse.validateNames" . }}{{ end -}}
{{- $certificate := "" -}}
{{- range dig "spec" "template" "spec" "volumes" list $set }}{{ if eq .name "tls" }}{{ $certificate = dig "secret" "secretName" "" . }}{{ end }}{{ end -}}
{{- $wrong := list -}}
{{- if and $before.discovery (not .Values.allowSplit) -}}
{{- $was := default "relay" $before.transport -}}
{{- $is := include "sse.transport" . -}}
{{- if ne $was $is -}}
{{- /* One pod ends before the next one starts. */}}
{{- if gt (max (dig "spec" "replicas" 1 $set | int) (include "sse.mostPods" . | int)) 1 -}}
{{- $wrong = append $wrong (printf "config.transport: pods that use %s and pods that use %s cannot exchange events; change the transport during planned downtime" $was $is) -}}
{{- end -}}
{{- else -}}
{{- $replaced := and $certificate .Values.tls.enabled (ne $certificate .Values.tls.existingSecret) -}}
{{- $configs := dict "before" $before "after" (include "sse.config" . | fromJson) "replaced" $replaced -}}
{{- if has $is (list "nats" "redis") -}}
{{- $wrong = (include "sse.unshared" (merge (dict "transport" $is) $configs) | fromJson).list -}}
{{- else if ne $is "postgres" -}}
{{- /* With postgres, pods need no links, and the URL of their database is a secret that the chart cannot compare. */}}
{{- $wrong = concat (include "sse.unfound" $configs | fromJson).list (include "sse.unlinked" $configs | fromJson).list -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- with $wrong }}{{ fail (printf "\n\nThis upgrade would split the running cluster:\n  - %s\nTo upgrade anyway during planned downtime, set allowSplit: true.\n" (join "\n  - " .)) }}{{ end -}}
{{- $selected := dig "spec" "selector" "matchLabels" "app.kubernetes.io/name" "" $set -}}
{{- if and $selected (ne $selected (include "sse.name" .)) -}}
{{- fail (printf "\n\nnameOverride: this release selects its pods by the name %q, and Kubernetes does not allow a selector to change; set nameOverride to that name, or install a new release\n" $selected) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Objects of other names would take the place of those that run. A chart above may have several of this chart, each by an
     alias, which is then its .Chart.Name. */}}
{{- define "sse.validateNames" -}}
{{- $chart := printf "^%s-[0-9]" (regexQuoteMeta .Chart.Name) -}}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items -}}
{{- $selects := .spec.selector.matchLabels -}}
{{- $ours := and (eq (get $selects "app.kubernetes.io/instance") $.Release.Name) (eq (get $selects "app.kubernetes.io/component") "node") -}}
{{- if and $ours (regexMatch $chart (dig "labels" "helm.sh/chart" "" .metadata)) -}}
{{- fail (printf "\n\nfullnameOverride, nameOverride: this release runs as %s, and would be replaced by a new, empty cluster, %s; restore both values (see helm get values %s), or install a new release\n" .metadata.name (include "sse.fullname" $) $.Release.Name) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Why pods of `before` and `after`, two configurations, would not find each other, as JSON {"list": […]}. */}}
{{- define "sse.unfound" -}}
{{- $before := .before -}}
{{- $after := .after -}}
{{- $wrong := list -}}
{{- $common := list -}}
{{- range $after.discovery }}{{ if has . $before.discovery }}{{ $common = append $common . }}{{ end }}{{ end -}}
{{- if not $common -}}
{{- $wrong = append $wrong (printf "config.discovery: the running pods use %s and the new pods would use only %s, so they could not discover each other; enable both first, then remove the old one in a second upgrade" (join ", " $before.discovery) (join ", " $after.discovery)) -}}
{{- else if eq (join "" $common) "gossip" -}}
{{- range $name, $default := dict "port" 42000 "label" "" -}}
{{- $was := dig "gossip" $name $default $before | toString -}}
{{- $is := dig "gossip" $name $default $after | toString -}}
{{- if ne $was $is -}}
{{- $wrong = append $wrong (printf "config.gossip.%s: pods with %q and pods with %q cannot discover each other; keep the current value, or set config.discovery: [gossip, dns] in an earlier upgrade and keep it during this one" $name $was $is) -}}
{{- end -}}
{{- end -}}
{{- if ne (dig "gossip" "secret_key_file" "" $before | empty) (dig "gossip" "secret_key_file" "" $after | empty) -}}
{{- $wrong = append $wrong "secret.gossipKey: pods with a key and pods without one cannot exchange gossip; set config.discovery: [gossip, dns] in an earlier upgrade and keep it during this one" -}}
{{- end -}}
{{- end -}}
{{- dict "list" $wrong | toJson -}}
{{- end -}}

{{/* Why they would keep their events in two places, by transport nats or redis: another name there, or none of the servers of
     before. */}}
{{- define "sse.unshared" -}}
{{- $wrong := list -}}
{{- $name := ternary "stream" "prefix" (eq .transport "nats") -}}
{{- $was := dig .transport $name "sse" .before -}}
{{- $is := dig .transport $name "sse" .after -}}
{{- if ne $was $is -}}
{{- $wrong = append $wrong (printf "config.%s.%s: pods with %q and pods with %q would not share events; keep the current value" .transport $name $was $is) -}}
{{- end -}}
{{- $before := (include "sse.list" (dig .transport "servers" "" .before) | fromJson).list -}}
{{- $after := (include "sse.list" (dig .transport "servers" "" .after) | fromJson).list -}}
{{- $common := or (empty $before) (empty $after) -}}
{{- range $after }}{{ if has . $before }}{{ $common = true }}{{ end }}{{ end -}}
{{- /* sse.wrongForms rejects a list that contains credentials, without printing it. */ -}}
{{- if not (or $common (regexMatch "[@=]" (join "," $after))) -}}
{{- $wrong = append $wrong (printf "config.%s.servers: the new list (%s) has no server in common with the current one (%s), so pods might not share events; if they belong to the same cluster, keep one of the current servers in the list" .transport (join ", " $after) (join ", " $before)) -}}
{{- end -}}
{{- dict "list" $wrong | toJson -}}
{{- end -}}

{{/* Why they would not link; `replaced` says that they have certificates of two Secrets. */}}
{{- define "sse.unlinked" -}}
{{- $wrong := list -}}
{{- if ne (dig "cluster" "secret_file" "" .before | empty) (dig "cluster" "secret_file" "" .after | empty) -}}
{{- $wrong = append $wrong "secret.clusterSecret: pods with a secret and pods without one cannot connect to each other; add or remove the secret only at installation or during planned downtime" -}}
{{- end -}}
{{- $either := and (eq (dig "relay" "tls" "" .before) "prefer") (eq (dig "relay" "tls" "" .after) "prefer") -}}
{{- if and (not $either) (ne (dig "tls" "certificate" "" .before | empty) (dig "tls" "certificate" "" .after | empty)) -}}
{{- $wrong = append $wrong "tls.enabled: pods with TLS and pods without it cannot connect to each other; set config.relay.tls: prefer in an earlier upgrade and keep it during this one" -}}
{{- end -}}
{{- range $name, $value := dict "server_name" "tls.serverName" "client_names" "config.relay.client_names" -}}
{{- if and $.replaced (ne (dig "relay" $name "" $.before | toJson) (dig "relay" $name "" $.after | toJson)) -}}
{{- $wrong = append $wrong (printf "%s: old and new pods would expect different names in each other's certificates; first upgrade to a tls.existingSecret that is valid for both names, then change the name in a second upgrade" $value) -}}
{{- end -}}
{{- end -}}
{{- dict "list" $wrong | toJson -}}
{{- end -}}
