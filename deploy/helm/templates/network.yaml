{{- define "case2code.dns" -}}
{{- $peersByPort := dict }}
{{- range $namespace, $port := .dnsNamespaces }}
  {{- $peer := dict "namespaceSelector" (dict "matchLabels" (dict "kubernetes.io/metadata.name" $namespace)) }}
  {{- $_ := append (dig (toString $port) list $peersByPort) $peer | set $peersByPort (toString $port) }}
{{- end }}
{{- range .dnsAddresses }}
  {{- $peer := dict "ipBlock" (dict "cidr" .) }}
  {{- $_ := append (dig "53" list $peersByPort) $peer | set $peersByPort "53" }}
{{- end }}
{{- range $port, $peers := $peersByPort }}
- to: {{ toJson $peers }}
  ports: [{protocol: UDP, port: {{ $port }} }, {protocol: TCP, port: {{ $port }} }]
{{- end }}
{{- end }}

{{- /* The pods of this release have only the connections below. No other pod is affected. */}}
{{- if .Values.networkPolicy.enabled }}
{{- $clients := include "case2code.selector" (list . "run" "files" "worker-llm" "worker-exec" "serve") }}
{{- $broker := include "case2code.labelsOf" (list . "rabbitmq") }}
{{- $existing := .Values.broker.existing }}
{{- $prometheus := printf "{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: %q}}}" .Values.monitors.namespace }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "case2code.name" (list . "to-broker") | nindent 2 }}
  labels: { {{ include "case2code.labels" . }} }
spec:
  podSelector: {{ $clients }}
  policyTypes: [Egress]
  egress:
    {{- if $existing.secret }}
    - to:
        {{- range $existing.addresses }}
        - ipBlock: {cidr: {{ quote . }}}
        {{- end }}
        {{- with $existing.podLabels }}
        - podSelector: {matchLabels: {{ toJson . }} }
          namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: {{ $existing.namespace | default $.Release.Namespace | quote }}}
        {{- end }}
      ports: [{protocol: TCP, port: {{ required "broker.existing needs a port" $existing.port }} }]
    {{- else }}
    - to: [{podSelector: {matchLabels: {{ $broker }} }}]
      ports: [{protocol: TCP, port: 5672}]
    {{- end }}
    {{- include "case2code.dns" .Values.networkPolicy | indent 4 }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "case2code.name" (list . "worker-llm-to-servers") | nindent 2 }}
  labels: { {{ include "case2code.labels" . }} }
spec:
  podSelector: {matchLabels: {{ include "case2code.labelsOf" (list . "worker-llm") }} }
  policyTypes: [Egress]
  egress:
    - ports: [{protocol: TCP}] # an LLM server can have any address and port
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "case2code.name" (list . "to-object-storage") | nindent 2 }}
  labels: { {{ include "case2code.labels" . }} }
spec:
  podSelector: {{ include "case2code.selector" (list . "run" "files") }}
  policyTypes: [Egress]
  egress:
    - ports:
        {{- range .Values.networkPolicy.storagePorts }}
        - {protocol: TCP, port: {{ . }} }
        {{- else }}
        - {protocol: TCP}
        {{- end }}
    - to: [{ipBlock: {cidr: 169.254.0.0/16}}] # the cloud's metadata service, which gives access to its storage
      ports: [{protocol: TCP, port: 80}, {protocol: TCP, port: 988}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "case2code.name" (list . "metrics") | nindent 2 }}
  labels: { {{ include "case2code.labels" . }} }
spec:
  podSelector: {{ $clients }}
  policyTypes: [Ingress]
  ingress:
    - from: [{{ $prometheus }}]
      ports: [{protocol: TCP, port: 9090}]
{{- if .Values.serve.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "case2code.name" (list . "to-serve") | nindent 2 }}
  labels: { {{ include "case2code.labels" . }} }
spec:
  podSelector: {matchLabels: {{ include "case2code.labelsOf" (list . "serve") }} }
  policyTypes: [Ingress]
  ingress:
    - ports: [{protocol: TCP, port: 8080}] # from everywhere, because clients need the password
{{- end }}
{{- if not $existing.secret }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "case2code.name" (list . "broker") | nindent 2 }}
  labels: { {{ include "case2code.labels" . }} }
spec:
  podSelector: {matchLabels: {{ $broker }} }
  policyTypes: [Ingress, Egress]
  ingress:
    - from: [{podSelector: {{ $clients }} }]
      ports: [{protocol: TCP, port: 5672}]
    - from: [{{ $prometheus }}]
      ports: [{protocol: TCP, port: 15692}]
  egress:
    {{- include "case2code.dns" .Values.networkPolicy | indent 4 }}
{{- end }}
{{- end }}
