{{/* Values of options that the node would refuse, beyond what the schema says. */}}

{{/* What config says of an option, as JSON {"list": […]}, empty where it says nothing: (dict "root" $ "key" "http.port"). */}}
{{- define "sse.given" -}}
{{- $node := .root.Values.config -}}
{{- range splitList "." .key }}{{ if kindIs "map" $node }}{{ $node = get $node . }}{{ else }}{{ $node = "" }}{{ end }}{{ end -}}
{{- $list := list -}}
{{- if kindIs "slice" $node }}{{ $list = $node }}{{ else if not (or (kindIs "invalid" $node) (kindIs "map" $node) (eq (toString $node) "")) }}{{ $list = list $node }}{{ end -}}
{{- dict "list" $list | toJson -}}
{{- end -}}

{{/* "yes" for an amount that is too small or too large; numbers of more than 15 digits are, whatever they are of:
     (dict "type" "size" "least" "1" "most" "-" "value" "1MiB"). */}}
{{- define "sse.outOfRange" -}}
{{- $text := toString .value -}}
{{- $number := include (ternary "sse.timeOf" "sse.size" (eq .type "duration")) (ternary $text .value (eq .type "duration")) | default "0" | int64 -}}
{{- if or (regexMatch "[0-9]{16}" $text) (lt $number (int64 .least)) (and (ne .most "-") (gt $number (int64 .most))) }}yes{{ end -}}
{{- end -}}

{{/* Durations and sizes that are too small or too large. */}}
{{- define "sse.wrongRanges" -}}
{{- $wrong := list -}}
{{- range .Files.Lines "files/ranges.txt" | compact -}}
{{- $parts := splitn " " 5 . -}}
{{- range $value := (include "sse.given" (dict "root" $ "key" $parts._0) | fromJson).list -}}
{{- if include "sse.outOfRange" (dict "type" $parts._1 "least" $parts._2 "most" $parts._3 "value" $value) -}}
{{- $wrong = append $wrong (printf "config.%s: expected %s, got %v" $parts._0 $parts._4 $value) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- dict "list" $wrong | toJson -}}
{{- end -}}

{{/* What a port behind a colon matches. */}}
{{- define "sse.portForm" -}}:(6553[0-5]|655[0-2][0-9]|65[0-4][0-9]{2}|6[0-4][0-9]{3}|[1-5][0-9]{4}|[1-9][0-9]{0,3}){{- end -}}

{{/* Options of a form of their own: key, what each of its values matches, and what that is called. */}}
{{- define "sse.forms" -}}
{{- $port := include "sse.portForm" . -}}
{{- $host := "(\\[[0-9A-Fa-f:.]+\\]|[-_.A-Za-z0-9]+)" -}}
{{- $url := printf "[hH][tT][tT][pP][sS]?://(\\[[0-9A-Fa-f:.]+\\]|[^]/?#@:[[:space:]]+)(%s)?([/?#][[:graph:]]*)?" $port -}}
{{- list
  (list "http.cors.origins" (printf "^[a-z][-+.a-z0-9]*://(\\[[0-9a-f:.]+\\]|[-_.a-z0-9]+)(%s)?$" $port) "an origin as browsers send it (scheme://host[:port], in lower case, without a path)")
  (list "gossip.hosts" (printf "^%s(%s)?$" $host $port) "host or host:port (IPv6 addresses in brackets)")
  (list "hosts.peers" (printf "^%s%s$" $host $port) "host:port (IPv6 addresses in brackets)")
  (list "dns.name" "^[-_A-Za-z0-9]{1,63}(\\.[-_A-Za-z0-9]{1,63})*\\.?$" "a DNS name (letters, digits and hyphens, separated by dots)")
  (list "dns.service" "^[-_A-Za-z0-9]{1,62}$" "a port name (letters, digits and hyphens)")
  (list "gossip.label" "^[[:^cntrl:]]{0,255}$" "at most 255 bytes")
  (list "webhook.url" (printf "^%s$" $url) "an http or https URL without a user name (port at most 65535)")
  (list "jwt.jwks" (printf "^([^:]*|/.*|%s)$" $url) "a file, or an http or https URL without a user name (port at most 65535)")
  (list "nats.servers" (printf "^((nats|tls)://)?%s(%s)?$" $host $port) "host:port with an optional tls:// prefix (IPv6 addresses in brackets)")
  (list "nats.stream" "^[-_A-Za-z0-9]{1,64}$" "1 to 64 letters, digits, - and _")
  (list "redis.servers" (printf "^%s%s$" $host $port) "host:port (IPv6 addresses in brackets)")
  (list "redis.sentinels" (printf "^%s%s$" $host $port) "host:port (IPv6 addresses in brackets)")
  (list "redis.prefix" "^[^{}]+$" "a string without braces")
  (list "webhook.headers" "^[-!#$%&'*+.^_`|~0-9A-Za-z]+$" "a header name without a value")
| toJson -}}
{{- end -}}

{{- define "sse.wrongForms" -}}
{{- $wrong := list -}}
{{- range include "sse.forms" . | fromJsonArray -}}
{{- $key := index . 0 -}}
{{- $form := index . 1 -}}
{{- $name := index . 2 -}}
{{- $given := (include "sse.given" (dict "root" $ "key" $key) | fromJson).list -}}
{{- if and (has $key (list "redis.servers" "redis.sentinels")) (regexMatch "://|[@=]" (join "," $given)) -}}
{{- $wrong = append $wrong (printf "config.%s: expected host:port, got a URL or credentials; put the URL in secret.files and set config.redis.url_file" $key) -}}
{{- $given = list -}}
{{- end -}}
{{- range $given -}}
{{- range ternary (list .) (splitList "," .) (has $key (list "gossip.label" "jwt.jwks" "webhook.url")) -}}
{{- if not (regexMatch $form (trim .)) -}}
{{- $wrong = append $wrong (printf "config.%s: expected %s, got %q" $key $name .) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- with dig "dns" "server" "" .Values.config -}}
{{- $host := regexFind "^\\[[^]]*\\]|^[^:]*" . -}}
{{- $address := trimAll "[]" $host -}}
{{- $port := trimPrefix $host . -}}
{{- if not (and (include "sse.numeric" $address) (eq (contains ":" $address) (hasPrefix "[" $host)) (regexMatch (printf "^(%s)?$" (include "sse.portForm" .)) $port)) -}}
{{- $wrong = append $wrong (printf "config.dns.server: expected a numeric address with an optional port, such as 10.96.0.10:53 or [fd00::a]:53, got %q" .) -}}
{{- end -}}
{{- end -}}
{{- range $key, $name := dict "http.trusted_proxies" "an address or a network such as 10.0.0.0/8" "relay.original_nodes" "a numeric address or *" -}}
{{- range (include "sse.given" (dict "root" $ "key" $key) | fromJson).list -}}
{{- range splitList "," . -}}
{{- $address := trim . -}}
{{- $bits := "" -}}
{{- if and (eq $key "http.trusted_proxies") (regexMatch "/[0-9]{1,3}$" $address) -}}
{{- $bits = regexFind "[0-9]+$" $address -}}
{{- $address = trimSuffix (printf "/%s" $bits) $address -}}
{{- end -}}
{{- $most := ternary 128 32 (contains ":" $address) -}}
{{- if not (or (and (eq $key "relay.original_nodes") (eq $address "*")) (and (include "sse.numeric" $address) (le (default "0" $bits | int) $most))) -}}
{{- $wrong = append $wrong (printf "config.%s: expected %s, got %q" $key $name .) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- dict "list" $wrong | toJson -}}
{{- end -}}

{{/* Options that "" takes the default away of, which they need. */}}
{{- define "sse.emptied" -}}
{{- $wrong := list -}}
{{- $names := list "transport" -}}
{{- if has "dns" (include "sse.discovery" . | fromJson).list }}{{ $names = append $names "dns.name" | concat (list "dns.service") }}{{ end -}}
{{- range $names -}}
{{- $parts := splitList "." . -}}
{{- $section := ternary $.Values.config (get $.Values.config (first $parts)) (eq (len $parts) 1) -}}
{{- if kindIs "map" $section -}}
{{- if eq (get $section (last $parts) | toString) "" | and (hasKey $section (last $parts)) -}}
{{- $wrong = append $wrong (printf "config.%s: must not be \"\"; set a value, or remove it to use the default" .) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- dict "list" $wrong | toJson -}}
{{- end -}}

{{/* Files in the folder of secrets that nothing puts there. */}}
{{- define "sse.wrongFiles" -}}
{{- $wrong := list -}}
{{- $folder := printf "%s/" (include "sse.secretFolder" .) -}}
{{- $there := (include "sse.secretKeys" . | fromJson).list -}}
{{- range regexFindAll (printf "%s[^\",]+" $folder) (toJson .Values.config) -1 | uniq -}}
{{- $path := . -}}
{{- $mounted := has (trimPrefix $folder .) $there -}}
{{- range $.Values.extraVolumeMounts }}{{ if hasPrefix .mountPath $path }}{{ $mounted = true }}{{ end }}{{ end -}}
{{- if not $mounted -}}
{{- $wrong = append $wrong (printf "config: no secret provides the file %s; add it to secret.files or secret.existingKeys" .) -}}
{{- end -}}
{{- end -}}
{{- range $name, $value := dict "gossip-key" "gossipKey" "cluster-secret" "clusterSecret" "tokens.json" "tokens" "jwt-secret" "jwtSecret" "jwt.pem" "jwtKey" -}}
{{- if hasKey $.Values.secret.files $name -}}
{{- $wrong = append $wrong (printf "secret.files: %s is reserved by the chart; use secret.%s instead" $name $value) -}}
{{- end -}}
{{- end -}}
{{- dict "list" $wrong | toJson -}}
{{- end -}}
