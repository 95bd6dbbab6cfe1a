# SPDX-License-Identifier: BSD-3-Clause
# Alert rules for Quorate's nodes and arbiters. Copy this file to the Prometheus server, and name it in
# rule_files of prometheus.yml. Whatever `quorate doctor` finds is an alert, unless it is silenced on that host.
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
      # A dead host has no findings. While others answer, they report it, so this rule can wait for a reboot.
      # Our hosts are the targets that have had our metrics in the last week, whatever their job is called.
      - alert: QuorateHostDown
        expr: >-
          up == 0 and on (job, instance)
          (last_over_time(quorate_corosync_up[7d]) or last_over_time(quorate_arbiter_up[7d]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer: check that host, and quorate.service on it"
      # Give each cluster a job of its own, so that this fires even if another cluster still answers.
      - alert: QuorateAllHostsDown
        expr: >-
          max by (job) (up and on (job, instance)
          (last_over_time(quorate_corosync_up[7d]) or last_over_time(quorate_arbiter_up[7d]))) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No host of {{ $labels.job }} answers: check the site's power and network"
