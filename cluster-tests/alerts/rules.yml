# SPDX-License-Identifier: Apache-2.0
# Rules in the shapes of kube-prometheus's, with seconds in place of minutes.
groups:
  - name: requests.rules
    interval: 250ms
    query_offset: 0s
    rules:
      - record: job:requests:rate
        expr: sum by (job) (rate(requests_total{code="500"}[2s]))
        labels: {kind: bad}
      - record: job:requests:rate
        expr: sum by (job) (rate(requests_total[2s]))
        labels: {kind: all}
      - &burn
        alert: ErrorBudgetBurn
        expr: |
          round(job:requests:rate{kind="bad"}
            / ignoring (kind) job:requests:rate{kind="all"}, 0.01) > 0.1
          and on (job) up == 0
        for: 500ms
        labels: {severity: critical}
        annotations:
          summary: '{{ $value | humanizePercentage }} of {{ $labels.job }}''s requests fail'
      - <<: *burn
        for: 1h
        labels: {severity: warning}
  - name: general.rules
    interval: 250ms
    query_offset: 0s
    rules:
      - alert: TargetDown
        expr: 100 * count by (job) (up == 0) / count by (job) (up) > 10
        annotations:
          summary: >-
            {{ printf "%.4g" $value }}% of {{ .Labels.job }} are down
            {{- with $labels.cluster }} on {{ . }}{{ else }}.{{ end }}
      - alert: DiskFilling
        expr: free_bytes * on (instance) group_left (job) (up == bool 0) > 0
        for: 1s
        labels: {team: 'of-{{ $labels.job }}'}
        annotations:
          sizes: '{{ $value }} {{ humanize $value }} {{ $value | humanize1024 }}'
          times: '{{ $value | humanizeDuration }} {{ $value | humanizeTimestamp }}'
          rest: '{{ with $labels.job }}{{ . | printf "%q" }}{{ end }} {{ $labels }}'
