# SPDX-License-Identifier: BSD-3-Clause
# Alert rules for what `quorate metrics` tells about nodes and arbiters. Copy this file to the Prometheus server and name it in
# rule_files of prometheus.yml. Labels say where: run `sudo quorate doctor` on that host.
# A check that is silenced there (`quorate silence CHECK`) silences its alert, too.
groups:
  - name: quorate
    rules:
      - alert: ClusterWithoutQuorum
        expr: ha_cluster_corosync_quorate == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no quorum: no services run there"
      - alert: CorosyncDoesNotAnswer
        expr: quorate_corosync_up == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "corosync is not running on {{ $labels.instance }}, or does not answer"
      - alert: NoVoteToSpare
        expr: quorate_finding{name=~"node_missing|no_reserve",severity="problem"}
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} loses quorum if one more node or the arbiter fails"
      # Such losses are usually over before the next scrape.
      - alert: QuorumLostRepeatedly
        expr: quorate_finding{name="quorum_losses",severity="warning",silenced="false"}
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has lost quorum at least three times in the last hour"
      # Of a node that has left, all links are down: that is another matter.
      - alert: ClusterLinkDown
        expr: >-
          (quorate_link_up == 0 and on (job, instance, node_id) ha_cluster_corosync_member_votes)
          unless on (job, instance, node)
          label_replace(quorate_finding{name=~"link_down|half_deaf",silenced="true"}, "node", "$1", "subject", "(.*)")
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not reach {{ $labels.node }} over link {{ $labels.link }}"
      - alert: ClusterLinkUnstable
        expr: >-
          (increase(quorate_link_down_total[1h]) > 3)
          unless on (job, instance, node)
          label_replace(quorate_finding{name="link_unstable",silenced="true"}, "node", "$1", "subject", "(.*)")
        labels: {severity: warning}
        annotations:
          summary: "Link {{ $labels.link }} from {{ $labels.instance }} to {{ $labels.node }} keeps going down"
      - alert: QuorumAboutToEnd
        expr: quorate_device_connected == 0 and (quorate_device_extended_lease_left_seconds > 0 < 600)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is alone without its arbiter, and loses quorum when its extended lease ends"
      - alert: ArbiterNotReached
        expr: >-
          (quorate_device_connected == 0 or quorate_device_up == 0)
          unless on (job, instance) quorate_finding{name=~"arbiter|device",silenced="true"}
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has lost its arbiter: the next failure may cost the quorum"
      - alert: CertificateExpires
        expr: >-
          (quorate_certificate_expiry_timestamp_seconds - time() < 14 * 86400)
          unless on (job, instance) quorate_finding{name="certificate_ends",silenced="true"}
        labels: {severity: warning}
        annotations:
          summary: "A certificate on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}: then the arbiter's vote is lost"
      - alert: ArbiterDoesNotAnswer
        expr: quorate_arbiter_up == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "corosync-qnetd is not running on {{ $labels.instance }}, or does not answer: its clusters have no third vote"
      - alert: ClusterHasVanished
        expr: quorate_arbiter_cluster_last_seen_timestamp_seconds
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No node of {{ $labels.cluster }} has been connected to the arbiter on {{ $labels.instance }} since {{ $value | humanizeTimestamp }}"
      - alert: ClustersAreSplit
        expr: quorate_arbiter_clusters{state="split"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} clusters of the arbiter on {{ $labels.instance }} are split"
      - alert: ClustersWithoutArbitersVote
        expr: quorate_arbiter_clusters{state="without_vote"} > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} clusters of the arbiter on {{ $labels.instance }} do not have its vote"
