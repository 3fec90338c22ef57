{{/* Secrets, credentials and TLS that contradict each other, or that the node would refuse. */}}

{{- define "sse.wrongSecrets" -}}
{{- $wrong := list -}}
{{- $config := .Values.config -}}
{{- if dig "gossip" "secret_key" (dig "gossip" "secretKey" "" $config) $config -}}
{{- $wrong = append $wrong "config.gossip.secret_key: would be stored as plain text in a ConfigMap; use secret.gossipKey instead" -}}
{{- end -}}
{{- if dig "cluster" "secret" "" $config -}}
{{- $wrong = append $wrong "config.cluster.secret: would be stored as plain text in a ConfigMap; use secret.clusterSecret instead" -}}
{{- end -}}
{{- if dig "jwt" "secret" "" $config -}}
{{- $wrong = append $wrong "config.jwt.secret: would be stored as plain text in a ConfigMap; use secret.jwtSecret instead" -}}
{{- end -}}
{{- if dig "webhook" "secret" "" $config -}}
{{- $wrong = append $wrong "config.webhook.secret: would be stored as plain text in a ConfigMap; put it in secret.files and set config.webhook.secret_file" -}}
{{- end -}}
{{- if dig "presence" "hook" "secret" "" $config -}}
{{- $wrong = append $wrong "config.presence.hook.secret: would be stored as plain text in a ConfigMap; put it in secret.files and set config.presence.hook.secret_file" -}}
{{- end -}}
{{- $address := dict "root" $ "names" (list "POSTGRES_URL" "POSTGRES_URL_FILE") -}}
{{- $hasUrl := or (dig "postgres" "url" "" $config) (dig "postgres" "url_file" "" $config) (include "sse.byVariable" $address) -}}
{{- range $kind := list "input" "transport" -}}
{{- if and (has "postgres" (include "sse.list" (get $config $kind) | fromJson).list) (not $hasUrl) -}}
{{- $wrong = append $wrong (printf "config.%s: postgres requires a database URL; put it in secret.files and set config.postgres.url_file" $kind) -}}
{{- end -}}
{{- end -}}
{{- range list "nats.password" "nats.token" "nats.credentials" "redis.password" "redis.url" "postgres.url" "kafka.password" "kafka.secret_properties" -}}
{{- $parts := splitList "." . -}}
{{- if dig (first $parts) (last $parts) "" $config -}}
{{- $wrong = append $wrong (printf "config.%s: would be stored as plain text in a ConfigMap; put it in secret.files and set config.%s_file" . .) -}}
{{- end -}}
{{- end -}}
{{- $own := keys (include "sse.secretData" . | fromJson) | sortAlpha -}}
{{- with .Values.secret -}}
{{- if and .existingSecret $own -}}
{{- $wrong = append $wrong (printf "secret: existingSecret %q cannot be combined with inline values (%s); move them into that Secret, or remove existingSecret" .existingSecret (join ", " $own)) -}}
{{- end -}}
{{- if and .existingSecret (not .existingKeys) -}}
{{- $wrong = append $wrong (printf "secret.existingKeys: is empty; list the keys to use from Secret %q, such as gossip-key or cluster-secret" .existingSecret) -}}
{{- end -}}
{{- if and .existingKeys (not .existingSecret) -}}
{{- $wrong = append $wrong "secret.existingSecret: is empty; set it to the name of the Secret that contains secret.existingKeys" -}}
{{- end -}}
{{- end -}}
{{- dict "list" $wrong | toJson -}}
{{- end -}}

{{/* Keys and tokens that the node would refuse. */}}
{{- define "sse.wrongKeys" -}}
{{- $wrong := list -}}
{{- $auth := (include "sse.auth" . | fromJson).list -}}
{{- range $name, $plugin := dict "tokens.json" "token" "jwt-secret" "jwt" "jwt.pem" "jwt" -}}
{{- if and (has $name (include "sse.secretKeys" $ | fromJson).list) (not (has $plugin $auth)) -}}
{{- $value := ternary "secret.existingKeys" (get (dict "tokens.json" "secret.tokens" "jwt-secret" "secret.jwtSecret" "jwt.pem" "secret.jwtKey") $name) (ne $.Values.secret.existingSecret "") -}}
{{- $wrong = append $wrong (printf "%s: %s has no effect because its auth plugin is not enabled; enable it with config.auth: [%s]" $value $name $plugin) -}}
{{- end -}}
{{- end -}}
{{- with .Values.secret.gossipKey -}}
{{- range $number, $key := splitList "," (regexReplaceAll "\\r?\\n$" . "") -}}
{{- if not (include "sse.isGossipKey" $key) -}}
{{- $wrong = append $wrong (printf "secret.gossipKey: expected keys of 16, 24 or 32 bytes, raw or in base64, with no spaces around the commas, but key %d has %d characters" (add1 $number) (len $key)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if regexMatch "^[\\r\\n]+$" .Values.secret.clusterSecret -}}
{{- $wrong = append $wrong "secret.clusterSecret: contains only line breaks; set a secret, or remove the value" -}}
{{- end -}}
{{- with regexReplaceAll "\\r" .Values.secret.clusterSecret "" | splitList "\n" | compact -}}
{{- $short := false -}}
{{- range . }}{{ if or (lt (len .) 8) (hasPrefix "#" .) }}{{ $short = true }}{{ end }}{{ end -}}
{{- if and (gt (len .) 1) (or $short (gt (len .) 4)) -}}
{{- $wrong = append $wrong (printf "secret.clusterSecret: a multi-line value must have at most 4 secrets, one per line, each at least 8 bytes long and not starting with #; got %d lines, so remove or correct those that break these rules" (len .)) -}}
{{- end -}}
{{- end -}}
{{- with .Values.secret.jwtSecret -}}
{{- $algorithm := dig "jwt" "algorithm" "" $.Values.config -}}
{{- $least := get (dict "HS384" 48 "HS512" 64) $algorithm | default 32 -}}
{{- if lt (len (regexReplaceAll "\\r?\\n$" . "")) $least -}}
{{- $wrong = append $wrong (printf "secret.jwtSecret: expected at least %d bytes for %s, got %d" $least (ternary $algorithm "HS256" (hasPrefix "HS" $algorithm)) (len .)) -}}
{{- end -}}
{{- end -}}
{{- with .Values.secret.jwtKey -}}
{{- if not (regexMatch "-----BEGIN [A-Z ]+-----\\s" .) -}}
{{- $wrong = append $wrong "secret.jwtKey: expected public keys or certificates in PEM format, but found no header such as -----BEGIN PUBLIC KEY-----" -}}
{{- end -}}
{{- end -}}
{{- if contains "PRIVATE KEY-----" .Values.secret.jwtKey -}}
{{- $wrong = append $wrong "secret.jwtKey: expected a public key, got a private key; keep the private key with the token issuer, and use its public key here (-----BEGIN PUBLIC KEY-----)" -}}
{{- end -}}
{{- $file := dig "webhook" "secret_file" "" .Values.config -}}
{{- with get .Values.secret.files (trimPrefix (printf "%s/" (include "sse.secretFolder" .)) $file) -}}
{{- if not (regexMatch "^[!-~]*\r?\n?$" .) -}}
{{- $wrong = append $wrong (printf "secret.files.%s: config.webhook.secret_file must contain one line of printable characters without spaces; remove the other characters" (base $file)) -}}
{{- end -}}
{{- end -}}
{{- $shown := list -}}
{{- range .Values.secret.tokens -}}
{{- if or (regexMatch "[\\x00-\\x1f\\x7f]" .name) (gt (len .name) 256) -}}
{{- $wrong = append $wrong (printf "secret.tokens: the name %q contains control characters or is longer than 256 bytes; choose another name" .name) -}}
{{- end -}}
{{- if not (regexMatch "^(|(19[7-9]|[2-9][0-9]{2})[0-9]-.*T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]Z)$" (default "" .expires)) -}}
{{- $wrong = append $wrong (printf "secret.tokens: %s has an invalid expiry time, %s; use a UTC time such as 2027-01-31T12:00:00Z" .name .expires) -}}
{{- end -}}
{{- /* At noon, which no change of clocks skips. */}}
{{- $day := regexFind "^[-0-9]{10}" (default "" .expires) -}}
{{- if and $day (ne $day (toDate "2006-01-02 15" (printf "%s 12" $day) | date "2006-01-02")) -}}
{{- $wrong = append $wrong (printf "secret.tokens: %s has an invalid expiry date, %s; use a date that exists" .name $day) -}}
{{- end -}}
{{- $what := default .certificate (lower (default "" .hash)) -}}
{{- if has $what $shown -}}
{{- $wrong = append $wrong (printf "secret.tokens: %s has the same token or certificate as an earlier entry; give each entry its own" .name) -}}
{{- end -}}
{{- $shown = append $shown $what -}}
{{- end -}}
{{- dict "list" $wrong | toJson -}}
{{- end -}}

{{/* "yes" where the node takes it for one key of gossip. */}}
{{- define "sse.isGossipKey" -}}
{{- $sizes := list 16 24 32 -}}
{{- $base64 := "([A-Za-z0-9+/]{22}==|[A-Za-z0-9+/]{32}|[A-Za-z0-9+/]{43}=)" -}}
{{- if hasPrefix "raw:" . -}}
{{- if has (sub (len .) 4 | int) $sizes }}yes{{ end -}}
{{- else if hasPrefix "base64:" . -}}
{{- if regexMatch (printf "^base64:%s$" $base64) . }}yes{{ end -}}
{{- else if or (has (len .) $sizes) (regexMatch "^[A-Za-z0-9+/]{43}=$" .) }}yes{{ end -}}
{{- end -}}

{{- define "sse.wrongAccess" -}}
{{- $wrong := list -}}
{{- $config := mergeOverwrite (include "sse.secretConfig" . | fromJson) (deepCopy .Values.config) -}}
{{- $auth := (include "sse.auth" . | fromJson).list -}}
{{- $by := dict "root" $ "names" (list "JWT_SECRET" "JWT_SECRET_FILE" "JWT_KEY" "JWT_JWKS" "JWT_ISSUERS") -}}
{{- if and (has "token" $auth) (not (or (dig "token" "file" "" $config) (include "sse.byVariable" (dict "root" $ "names" list)))) -}}
{{- $wrong = append $wrong "config.auth: token requires a list of tokens; set secret.tokens, or use an existing Secret that contains tokens.json" -}}
{{- end -}}
{{- $keys := pick (default dict $config.jwt) "secret_file" "key" "jwks" "issuers" | values | compact -}}
{{- if and (has "jwt" $auth) (not (or $keys (include "sse.byVariable" $by))) -}}
{{- $wrong = append $wrong "config.auth: jwt requires a key; set secret.jwtSecret, secret.jwtKey, config.jwt.jwks or config.jwt.issuers" -}}
{{- end -}}
{{- if and (has "webhook" $auth) (not (or (dig "webhook" "url" "" $config) (include "sse.byVariable" (dict "root" $ "names" (list "WEBHOOK_URL"))))) -}}
{{- $wrong = append $wrong "config.auth: webhook requires a URL; set config.webhook.url" -}}
{{- end -}}
{{- dict "list" $wrong | toJson -}}
{{- end -}}

{{- define "sse.wrongTls" -}}
{{- $wrong := list -}}
{{- if and .Values.tls.enabled (not .Values.tls.existingSecret) -}}
{{- $wrong = append $wrong "tls.existingSecret: is required when tls.enabled is true; set it to the name of a Secret that contains tls.crt and tls.key" -}}
{{- end -}}
{{- if and .Values.tls.existingSecret (not .Values.tls.enabled) -}}
{{- $wrong = append $wrong "tls.enabled: is false, so tls.existingSecret has no effect; enable TLS, or remove tls.existingSecret" -}}
{{- end -}}
{{- range list "certificate" "key" -}}
{{- if dig "tls" . "" $.Values.config -}}
{{- $wrong = append $wrong (printf "config.tls.%s: is managed by the chart; remove it, and set tls.enabled and tls.existingSecret" .) -}}
{{- end -}}
{{- end -}}
{{- if and (dig "tls" "client_ca" "" .Values.config) (not .Values.tls.enabled) -}}
{{- $wrong = append $wrong "config.tls.client_ca: client certificates require TLS; set tls.enabled and tls.existingSecret" -}}
{{- end -}}
{{- $shown := dig "relay" "client_certificate" "" .Values.config -}}
{{- $key := dig "relay" "client_key" "" .Values.config -}}
{{- if and $shown (not $key) -}}
{{- $wrong = append $wrong "config.relay.client_key: is required with config.relay.client_certificate; set both or neither" -}}
{{- end -}}
{{- if and $key (not $shown) -}}
{{- $wrong = append $wrong "config.relay.client_certificate: is required with config.relay.client_key; set both or neither" -}}
{{- end -}}
{{- $how := dig "relay" "tls" "auto" .Values.config -}}
{{- if and (eq $how "on") (not .Values.tls.enabled) -}}
{{- $wrong = append $wrong "config.relay.tls: is on, but tls.enabled is false, so pods could not connect to each other; set tls.enabled and tls.existingSecret, or remove config.relay.tls" -}}
{{- end -}}
{{- if and (eq $how "off") .Values.tls.enabled -}}
{{- $wrong = append $wrong "config.relay.tls: is off, but pods accept only TLS, so they could not connect to each other; remove config.relay.tls" -}}
{{- end -}}
{{- if dig "relay" "client_names" "" .Values.config -}}
{{- $lacks := list -}}
{{- if not .Values.tls.enabled }}{{ $lacks = append $lacks "tls.enabled" }}{{ end -}}
{{- if not $shown }}{{ $lacks = append $lacks "config.relay.client_certificate" }}{{ end -}}
{{- if not (dig "tls" "client_ca" "" .Values.config) }}{{ $lacks = append $lacks "config.tls.client_ca" }}{{ end -}}
{{- with $lacks -}}
{{- $wrong = append $wrong (printf "config.relay.client_names: requires mutual TLS, without which pods could not connect to each other; also set %s, as in ci/mutual-tls-values.yaml" (join " and " .)) -}}
{{- end -}}
{{- end -}}
{{- dict "list" $wrong | toJson -}}
{{- end -}}

{{/* Whoever may link as a node reads and publishes everything. */}}
{{- define "sse.wrongNodes" -}}
{{- $wrong := list -}}
{{- $how := "set secret.clusterSecret, list cluster-secret in secret.existingKeys, or use mutual TLS as in ci/mutual-tls-values.yaml" -}}
{{- if eq (default "relay" .Values.config.transport) "relay" | and (not (include "sse.proved" .)) -}}
{{- if not (include "sse.everywhere" .) -}}
{{- if gt (include "sse.mostPods" . | int) 1 -}}
{{- $wrong = append $wrong (printf "config.auth: client access is restricted, so nodes must authenticate to connect to each other; %s" $how) -}}
{{- end -}}
{{- else -}}
{{- $ways := list -}}
{{- if .Values.ingress.enabled }}{{ $ways = append $ways "ingress.enabled" }}{{ end -}}
{{- if .Values.httpRoute.enabled }}{{ $ways = append $ways "httpRoute.enabled" }}{{ end -}}
{{- if ne .Values.service.type "ClusterIP" }}{{ $ways = append $ways (printf "service.type: %s" .Values.service.type) }}{{ end -}}
{{- if .Values.service.extraSpec.externalIPs }}{{ $ways = append $ways "service.extraSpec.externalIPs" }}{{ end -}}
{{- if $ways -}}
{{- $wrong = append $wrong (printf "%s: also exposes the relay, so anyone could connect as a node; %s" (join ", " $ways) $how) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- dict "list" $wrong | toJson -}}
{{- end -}}
