# SPDX-License-Identifier: BSD-3-Clause
# The script beside this file fills docs_dir. The sidebar has the order of docs/README.md.
site_name: Quorate
docs_dir: pages
use_directory_urls: false
theme:
  name: readthedocs
  highlightjs: false # it would be loaded from elsewhere
extra_css: [site.css]
markdown_extensions:
  - attr_list
  - pymdownx.highlight: {use_pygments: false}
  - pymdownx.superfences
  - sane_lists
nav:
  - Overview: README.md
  - docs/how-it-works.md
  - docs/tutorial.md
  - docs/troubleshooting.md
  - All documents: docs/README.md
  - Set up:
      - docs/howto/plan.md
      - docs/howto/install.md
      - docs/howto/proxmox.md
      - docs/howto/pcs.md
      - docs/howto/crmsh.md
      - docs/howto/nas.md
      - docs/howto/migrate.md
      - docs/howto/sbd.md
      - docs/howto/several-arbiters.md
      - docs/howto/failover.md
      - docs/howto/uninstall.md
  - Operate:
      - docs/howto/monitoring.md
      - docs/howto/upgrade.md
      - docs/howto/nodes.md
      - docs/howto/replace-arbiter.md
      - docs/howto/waiting.md
      - docs/howto/certificates.md
      - docs/howto/ring-key.md
      - docs/howto/hardening.md
      - docs/howto/replace-node.md
      - docs/howto/replicated-data.md
  - Manual pages:
      - docs/man/quorate.8.md
      - docs/man/corosync-qdevice.8.md
      - docs/man/corosync-qnetd.8.md
      - docs/man/corosync-blackbox.8.md
      - docs/man/corosync-cfgtool.8.md
      - docs/man/corosync-cmapctl.8.md
      - docs/man/corosync-core.8.md
      - docs/man/corosync-cpgtool.8.md
      - docs/man/corosync-keygen.8.md
      - docs/man/corosync-qdevice-net-certutil.8.md
      - docs/man/corosync-qdevice-tool.8.md
      - docs/man/corosync-qnetd-certutil.8.md
      - docs/man/corosync-qnetd-tool.8.md
      - docs/man/corosync-quorumtool.8.md
      - docs/man/corosync.conf.5.md
  - Reference:
      - docs/reference/differences.md
      - docs/reference/upstream-texts.md
      - docs/reference/untested.md
      - docs/reference/checks.md
      - docs/reference/json.md
      - docs/reference/metrics.md
      - docs/reference/services-probe.md
      - docs/reference/certificate-files.md
      - docs/reference/glossary.md
  - Design:
      - docs/design/safety.md
      - docs/design/architecture.md
      - docs/design/ring.md
      - docs/design/enrolment.md
      - docs/design/performance.md
  - Specifications:
      - docs/spec/README.md
      - docs/spec/qnet-protocol.md
      - docs/spec/arbitration.md
      - docs/spec/qdevice-daemon.md
      - docs/spec/tools.md
      - docs/spec/certificates.md
      - docs/spec/totem-protocol.md
      - docs/spec/totem-wire.md
      - docs/spec/corosync-conf.md
      - docs/spec/corosync-ipc.md
      - docs/spec/votequorum.md
      - docs/spec/observed.md
      - docs/spec/defects.md
  - Project:
      - CHANGELOG.md
      - CONTRIBUTING.md
      - SECURITY.md
