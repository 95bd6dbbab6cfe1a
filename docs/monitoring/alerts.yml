# SPDX-License-Identifier: BSD-3-Clause
# Alert rules for Quorate's nodes and arbiters. Copy this file to the Prometheus server, and name it in
# rule_files of prometheus.yml. Whatever `quorate doctor` finds is an alert, unless it is silenced on that host.
# A host that is dead has no findings, so also alert on `up == 0`.
groups:
  - name: quorate
    rules:
      - alert: QuorateProblem
        expr: quorate_finding{severity="problem",silenced="false",planned=""}
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reports {{ $labels.name }} {{ $labels.subject }}: run quorate there"
      # A reboot passes through several warnings, and is over within ten minutes.
      - alert: QuorateWarning
        expr: >-
          quorate_finding{severity="warning",silenced="false"}
          or quorate_finding{severity="problem",silenced="false",planned="true"}
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports {{ $labels.name }} {{ $labels.subject }}: run quorate doctor there"
