# SPDX-License-Identifier: BSD-3-Clause
# The quorate command. quorate/logic is pure and goes into libquorate_logic.a (tests/lint checks it).

noinst_LIBRARIES += libquorate_logic.a

libquorate_logic_a_SOURCES = \
	quorate/logic/doctor/can_stop.c \
	quorate/logic/doctor/checks_arbiter.c \
	quorate/logic/doctor/checks_certificates.c \
	quorate/logic/doctor/checks_device.c \
	quorate/logic/doctor/checks_health.c \
	quorate/logic/doctor/checks_history.c \
	quorate/logic/doctor/checks_host.c \
	quorate/logic/doctor/checks_network.c \
	quorate/logic/doctor/checks_node.c \
	quorate/logic/doctor/checks_notify.c \
	quorate/logic/doctor/checks_outages.c \
	quorate/logic/doctor/checks_proxmox.c \
	quorate/logic/doctor/checks_quorum.c \
	quorate/logic/doctor/checks_services.c \
	quorate/logic/doctor/finding.c \
	quorate/logic/doctor/findings.c \
	quorate/logic/doctor/findings_text.c \
	quorate/logic/doctor/guard.c \
	quorate/logic/doctor/missing.c \
	quorate/logic/doctor/outages.c \
	quorate/logic/doctor/replication.c \
	quorate/logic/doctor/rescue.c \
	quorate/logic/doctor/silences.c \
	quorate/logic/doctor/start_order.c \
	quorate/logic/doctor/takeover.c \
	quorate/logic/doctor/unjoined.c \
	quorate/logic/doctor/way_out.c \
	quorate/logic/facts/facts.c \
	quorate/logic/facts/redact.c \
	quorate/logic/facts/settings.c \
	quorate/logic/http/site.c \
	quorate/logic/http/snapshot.c \
	quorate/logic/notify/alerts.c \
	quorate/logic/notify/backlog.c \
	quorate/logic/notify/escape.c \
	quorate/logic/notify/notice.c \
	quorate/logic/notify/target.c \
	quorate/logic/outlook/outlook.c \
	quorate/logic/outlook/trial.c \
	quorate/logic/setup/conf_edit.c \
	quorate/logic/setup/pending.c \
	quorate/logic/setup/plan.c \
	quorate/logic/setup/restore_plan.c \
	quorate/logic/setup/rollout.c \
	quorate/logic/status/headline.c \
	quorate/logic/status/metrics.c \
	quorate/logic/status/screen.c \
	quorate/logic/words/departures.c \
	quorate/logic/words/events.c \
	quorate/logic/words/last_primary.c \
	quorate/logic/words/polled.c \
	quorate/logic/words/served.c \
	quorate/logic/words/service_course.c \
	quorate/logic/words/service_history.c \
	quorate/logic/words/service_lines.c \
	quorate/logic/words/services.c \
	quorate/logic/words/stale.c \
	quorate/logic/words/vote.c \
	quorate/logic/words/words.c

# The code that really votes, for trial.c and plan.c. It is listed here because a build may lack the core.
libquorate_logic_a_SOURCES += \
	core/services/votequorum/rules.c \
	qnetd/logic/algorithms/ffsplit.c \
	qnetd/logic/algorithms/lms.c \
	qnetd/logic/algorithms/ranking.c \
	qnetd/logic/algorithms/reason.c \
	qnetd/logic/algorithms/verdict.c

# Its directory has the name that it is installed by, so it is built there.
bin_PROGRAMS += quorate/quorate
quorate_quorate_SOURCES = $(quorate_anywhere) quorate/commands/report.c
if BUILD_NODE
quorate_quorate_SOURCES += $(quorate_on_nodes)
else
quorate_quorate_SOURCES += quorate/no_node.c
endif
# These need Corosync's libraries.
quorate_on_nodes = \
	quorate/commands/change.c \
	quorate/commands/cluster.c \
	quorate/commands/conf_file.c \
	quorate/commands/confirm_off.c \
	quorate/commands/describe.c \
	quorate/commands/enrol.c \
	quorate/commands/node.c \
	quorate/commands/peers.c \
	quorate/gather/core.c \
	quorate/gather/recorder.c \
	quorate/gather/votes.c
quorate_anywhere = \
	certs/tools/connect_test.c \
	quorate/child.c \
	quorate/command.c \
	quorate/commands/arbiter.c \
	quorate/commands/confirm.c \
	quorate/commands/invite.c \
	quorate/commands/log.c \
	quorate/commands/notify.c \
	quorate/commands/restore.c \
	quorate/commands/revoke.c \
	quorate/commands/serve.c \
	quorate/commands/silence.c \
	quorate/commands/unit.c \
	quorate/commands/watch.c \
	quorate/data/areas.c \
	quorate/data/backup.c \
	quorate/data/data.c \
	quorate/data/lineage.c \
	quorate/data/swap.c \
	quorate/gather/arbiter.c \
	quorate/gather/boot.c \
	quorate/gather/device.c \
	quorate/gather/evidence.c \
	quorate/gather/files.c \
	quorate/gather/forecast.c \
	quorate/gather/gather.c \
	quorate/gather/history.c \
	quorate/gather/network.c \
	quorate/gather/services.c \
	quorate/gather/silenced.c \
	quorate/gather/stores.c \
	quorate/gather/unapplied.c \
	quorate/job.c \
	quorate/json.c \
	quorate/main.c \
	quorate/notify/notice_file.c \
	quorate/notify/queue.c \
	quorate/notify/sample.c \
	quorate/notify/send.c \
	quorate/notify/sender.c \
	quorate/notify/store.c \
	quorate/programs.c
# `quorate report` runs this.
bin_SCRIPTS += quorate/quorate-report
CLEANFILES += quorate/quorate-report
quorate/quorate-report: quorate/commands/report.sh
	$(AM_V_GEN)$(MKDIR_P) $(@D) && cp $(srcdir)/quorate/commands/report.sh $@ && chmod 755 $@
quorate_quorate_LDADD = libquorate_logic.a $(CERTS_LIBS) $(COROSYNC_LIBS) $(CURL_LIBS)

# The HTTP process of `quorate serve`, a program of its own, so that quorate does without its library.
noinst_LIBRARIES += libquorate_http.a
libquorate_http_a_SOURCES = \
	quorate/http/server.c
nodist_libquorate_http_a_SOURCES = quorate/http/page.c
HTTP_LIBS = libquorate_http.a libquorate_logic.a libshell.a $(PURE_LIBS) $(MICROHTTPD_LIBS)

libexec_PROGRAMS += quorate/quorate-http
quorate_quorate_http_SOURCES = quorate/http/main.c
quorate_quorate_http_LDADD = $(HTTP_LIBS)

quorate/http/page.c: $(top_srcdir)/quorate/http/page.html $(top_srcdir)/quorate/http/embed.py
	$(AM_V_GEN)$(MKDIR_P) $(@D) && $(PYTHON3) $(top_srcdir)/quorate/http/embed.py $< >$@.tmp && mv $@.tmp $@
CLEANFILES += quorate/http/page.c
