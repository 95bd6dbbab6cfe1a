# SPDX-License-Identifier: BSD-3-Clause
# The static executable (--enable-static-arbiter): the sources of six programs, each with its main function under another name.
# packaging/static/build builds only this target; the separate programs cannot be linked in this configuration.

noinst_PROGRAMS += packaging/static/quorate
packaging_static_quorate_SOURCES = \
	packaging/static/main.c \
	quorate/no_node.c \
	$(corosync_qnetd_SOURCES) \
	$(corosync_qnetd_certutil_SOURCES) \
	$(corosync_qnetd_enrol_SOURCES) \
	$(corosync_qnetd_tool_SOURCES) \
	$(quorate_anywhere) \
	$(quorate_quorate_http_SOURCES)
packaging_static_quorate_LDADD = libqnetd.a libqnetd_logic.a libquorate_http.a libquorate_logic.a $(CERTS_LIBS) $(MICROHTTPD_LIBS) $(CURL_LIBS)

rename_main = -include packaging/static/programs.h -Dmain
quorate/main.o: CPPFLAGS += $(rename_main)=quorate_main
quorate/http/main.o: CPPFLAGS += $(rename_main)=quorate_http_main
qnetd/main.o: CPPFLAGS += $(rename_main)=qnetd_main
qnetd/tool/tool.o: CPPFLAGS += $(rename_main)=qnetd_tool_main
certs/tools/qnetd_main.o: CPPFLAGS += $(rename_main)=qnetd_certutil_main
certs/enrol/main.o: CPPFLAGS += $(rename_main)=qnetd_enrol_main
