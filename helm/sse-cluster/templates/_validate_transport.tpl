{{/* Transports that keep events, and what the chart brings for them. */}}

{{- define "sse.wrongTransport" -}}
{{- $transport := include "sse.transport" . -}}
{{- $wrong := list -}}
{{- if eq $transport "disk" }}{{ $wrong = (include "sse.wrongAlone" . | fromJson).list }}{{ end -}}
{{- if has $transport (list "nats" "redis") }}{{ $wrong = (include "sse.wrongEngine" . | fromJson).list }}{{ end -}}
{{- /* The chart always names other nodes to the relay, also to a single pod. Such a node does not start. */}}
{{- if and (eq $transport "relay") (has "durable" (include "sse.list" .Values.config.protocol | fromJson).list) -}}
{{- $wrong = append $wrong "config.protocol: durable requires a persistent transport; set config.transport to postgres, nats or redis, or to disk with replicaCount: 1" -}}
{{- end -}}
{{- if and .Values.engine.enabled (not (include "sse.hasEngine" .)) -}}
{{- $wrong = append $wrong (printf "engine.enabled: config.transport: %s has no engine in this chart; set config.transport to nats or redis, or remove engine.enabled" $transport) -}}
{{- end -}}
{{- with .Values.persistence -}}
{{- if and .existingClaim (not (and (include "sse.keepsEvents" $) .enabled)) -}}
{{- $wrong = append $wrong (printf "persistence.existingClaim: nothing would be stored in %s; set config.transport: disk and persistence.enabled: true, or remove existingClaim" .existingClaim) -}}
{{- end -}}
{{- end -}}
{{- /* concat makes null of empty lists. */}}
{{- dict "list" (concat $wrong (include "sse.wrongSize" . | fromJson).list | default list) | toJson -}}
{{- end -}}

{{/* A volume without room for what may be in it: the events, and up to 64 MiB that are being written. Redis writes all anew
     from time to time, beside the old file and what comes meanwhile. */}}
{{- define "sse.wrongSize" -}}
{{- $wrong := list -}}
{{- $option := get (dict "disk" (print "disk." (include "sse.diskSizeKey" .)) "nats" "nats.max_bytes" "redis" "redis.max_bytes") (include "sse.transport" .) -}}
{{- if and (dig "disk" "max_size" "" .Values.config) (dig "disk" "max_bytes" "" .Values.config) -}}
{{- $wrong = append $wrong "config.disk.max_bytes: is an alias of config.disk.max_size; remove one of them" -}}
{{- end -}}
{{- with .Values.persistence -}}
{{- if and (include "sse.keepsEvents" $) .enabled (not .existingClaim) -}}
{{- $parts := splitList "." $option -}}
{{- $most := dig (first $parts) (last $parts) "1GiB" (include "sse.config" $ | fromJson) -}}
{{- $copies := ternary 3 1 (hasPrefix "redis" $option) -}}
{{- $needed := include "sse.size" $most | default "0" | int64 | mul $copies | add (int64 67108864) -}}
{{- if lt (include "sse.bytes" .size | int64) $needed -}}
{{- $wrong = append $wrong (printf "persistence.size: %v is too small for config.%s, %v, which needs at least %dMi; increase the size or lower that option" .size $option $most (divf $needed 1048576 | ceil | int64)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- dict "list" $wrong | toJson -}}
{{- end -}}

{{/* Options that name servers outside of the release, as JSON {"list": […]}. */}}
{{- define "sse.engineOptions" -}}
{{- $options := list -}}
{{- $transport := include "sse.transport" . -}}
{{- if and (has $transport (list "nats" "redis")) (not (include "sse.hasEngine" .)) -}}
{{- $sentinels := and (eq $transport "redis") (dig "redis" "sentinels" "" .Values.config) -}}
{{- $name := ternary "sentinels" "servers" (not (empty $sentinels)) -}}
{{- $options = append $options (printf "%s.%s" $transport (ternary $name "url" (empty (include "sse.hasRedisUrl" .)))) -}}
{{- end -}}
{{- if eq $transport "postgres" }}{{ $options = append $options "postgres.url" }}{{ end -}}
{{- dict "list" $options | toJson -}}
{{- end -}}

{{/* Not empty if the nodes connect to the server in redis.url. They ignore REDIS_URL without the prefix. */}}
{{- define "sse.hasRedisUrl" -}}
{{- if eq (include "sse.transport" .) "redis" -}}
{{- if or (dig "redis" "url" "" .Values.config) (dig "redis" "url_file" "" .Values.config) }}yes{{ end -}}
{{- range .Values.extraEnv }}{{ if has .name (list "SSE_CLUSTER_REDIS_URL" "SSE_CLUSTER_REDIS_URL_FILE") }}yes{{ end }}{{ end -}}
{{- end -}}
{{- end -}}

{{/* Servers that nobody names, or that two do. */}}
{{- define "sse.wrongEngine" -}}
{{- $wrong := list -}}
{{- $transport := include "sse.transport" . -}}
{{- $options := dig $transport dict .Values.config -}}
{{- $url := include "sse.hasRedisUrl" . -}}
{{- if and $url (or $options.servers $options.sentinels) -}}
{{- $wrong = append $wrong "config.redis: a URL cannot be combined with servers or sentinels; remove one of them" -}}
{{- end -}}
{{- $named := or $options.servers $options.sentinels $url -}}
{{- $variables := dict "root" . "names" (list (printf "%s_SERVERS" (upper $transport)) "REDIS_SENTINELS") -}}
{{- if .Values.engine.enabled -}}
{{- if $named -}}
{{- $wrong = append $wrong (printf "engine.enabled: config.%s already lists your own servers; remove them, or disable the engine" $transport) -}}
{{- end -}}
{{- $room := div (include "sse.redisMemory" . | int64 | mul 1048576 4) 5 -}}
{{- $log := default "256MiB" $options.max_bytes -}}
{{- if and (eq $transport "redis") (gt (include "sse.size" $log | default "0" | int64) $room) -}}
{{- $wrong = append $wrong (printf "config.redis.max_bytes: the chart's Redis has memory for %dMiB of events, got %v; lower it, raise engine.maxMemory, or run your own server" (div $room 1048576) $log) -}}
{{- end -}}
{{- else if not (or $named (include "sse.byVariable" $variables)) -}}
{{- $hint := ternary "; for a URL, set config.redis.url_file or the variable SSE_CLUSTER_REDIS_URL" "" (eq $transport "redis") -}}
{{- $wrong = append $wrong (printf "config.%s.servers: is empty; list your servers, such as [%s.example.org:%s], or set engine.enabled: true to have the chart run one for evaluation%s" $transport $transport (include "sse.enginePort" .) $hint) -}}
{{- end -}}
{{- dict "list" $wrong | toJson -}}
{{- end -}}

{{/* What transport disk, which is for one node, cannot go with. */}}
{{- define "sse.wrongAlone" -}}
{{- $wrong := list -}}
{{- $cluster := "or set config.transport to postgres, nats or redis, which share events between nodes" -}}
{{- if .Values.autoscaling.enabled -}}
{{- $wrong = append $wrong (printf "autoscaling.enabled: config.transport: disk supports only one node; disable autoscaling, %s" $cluster) -}}
{{- else if gt (int .Values.replicaCount) 1 -}}
{{- $wrong = append $wrong (printf "replicaCount: config.transport: disk supports only one node; set replicaCount: 1, %s" $cluster) -}}
{{- end -}}
{{- range (include "sse.list" .Values.config.discovery | fromJson).list -}}
{{- if not (has . (list "gossip" "hosts")) -}}
{{- $wrong = append $wrong (printf "config.discovery: config.transport: disk supports only one node, so %s has nothing to discover; remove it" .) -}}
{{- end -}}
{{- end -}}
{{- range $section, $name := dict "gossip" "hosts" "hosts" "peers" -}}
{{- if dig $section $name "" $.Values.config -}}
{{- $wrong = append $wrong (printf "config.%s.%s: config.transport: disk supports only one node, so there can be no peers; remove this value" $section $name) -}}
{{- end -}}
{{- end -}}
{{- if dig "disk" "path" "" .Values.config -}}
{{- $wrong = append $wrong "config.disk.path: is managed by the chart, which mounts the volume there; to use your own volume, set persistence.existingClaim" -}}
{{- end -}}
{{- dict "list" $wrong | toJson -}}
{{- end -}}
