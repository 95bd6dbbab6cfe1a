# SPDX-License-Identifier: BSD-3-Clause
# UNTESTED on Red Hat, Fedora and SUSE systems, and under SELinux. It has only been built and checked with rpmlint, on Debian
# (make soak NAME=rpm). The experimental core is left out. To build: make dist && rpmbuild -tb build/quorate-*.tar.xz

%{!?_unitdir:%global _unitdir /usr/lib/systemd/system}
%{!?_sysusersdir:%global _sysusersdir %(pkg-config --variable=sysusersdir systemd)}
%global completions %{_datadir}/bash-completion/completions

Name:           quorate
Version:        0.3.3
Release:        1%{?dist}
Summary:        Sets up, explains and monitors the quorum of a Corosync cluster
License:        BSD-3-Clause
Group:          System Environment/Daemons
URL:            https://quorate.example/
Source0:        %{url}%{name}-%{version}.tar.xz

BuildRequires:  gcc make python3 systemd-rpm-macros
BuildRequires:  pkgconfig(jansson) pkgconfig(libcurl) pkgconfig(libmicrohttpd) pkgconfig(libqb) pkgconfig(libsystemd)
BuildRequires:  pkgconfig(libvotequorum) pkgconfig(libxml-2.0) pkgconfig(nss) pkgconfig(openssl)
Requires(post): systemd

%description
The quorate command adds an arbiter to a running cluster, shows who has quorum
and why, and sends a message when that changes.

%package arbiter
Summary:        Quorum arbiter for Corosync clusters
Requires:       %{name} = %{version}-%{release}
Requires(post): systemd
# Loaded only with the setting etcd.
Suggests:       libcurl
Provides:       corosync-qnetd = 3.0.3
Conflicts:      corosync-qnetd

%description arbiter
The extra vote that a cluster with an even number of nodes needs to survive a
network partition. It takes the place of corosync-qnetd.

%package device
Summary:        Quorum device for the nodes of Corosync clusters
Requires:       %{name} = %{version}-%{release}
Requires:       corosync >= 3
Provides:       corosync-qdevice = 3.0.3
Conflicts:      corosync-qdevice

%description device
Gives the vote of an arbiter to the node that it runs on. It takes the place of
corosync-qdevice.

%prep
%autosetup

%build
%configure --disable-core --docdir=%{_docdir}/%{name} --with-systemdsystemunitdir=%{_unitdir} --with-sysusersdir=%{_sysusersdir}
%make_build

%install
%make_install
mkdir -p %{buildroot}%{_sysconfdir}/corosync/qnetd %{buildroot}%{_sysconfdir}/corosync/qdevice/net

# An upgrade restarts neither the arbiter nor the device, because a node may depend on the vote.
%post
systemd-sysusers quorate.conf

%preun
[ "$1" != 0 ] || systemctl disable --now quorate.service quorate-notify.service || :

%post arbiter
systemd-sysusers corosync-qnetd.conf

%preun arbiter
[ "$1" != 0 ] || systemctl disable --now corosync-qnetd.service || :

%preun device
[ "$1" != 0 ] || systemctl disable --now corosync-qdevice.service || :

%files
%license LICENSE
%{_bindir}/quorate*
%{_libexecdir}/quorate-*
%{_unitdir}/quorate*.service
%{_sysusersdir}/quorate.conf
%{completions}/quorate
%{_mandir}/man8/quorate*
%{_docdir}/%{name}

%files arbiter
%dir %{_sysconfdir}/corosync
%dir %{_sysconfdir}/corosync/qnetd
%{_bindir}/corosync-qnetd*
%{_libexecdir}/corosync-qnetd-enrol
%{_unitdir}/corosync-qnetd.service
%{_sysusersdir}/corosync-qnetd.conf
%{completions}/corosync-qnetd-tool
%{_mandir}/man8/corosync-qnetd*

%files device
%dir %{_sysconfdir}/corosync/qdevice
%dir %{_sysconfdir}/corosync/qdevice/net
%{_sbindir}/corosync-qdevice*
%{_unitdir}/corosync-qdevice.service
%{completions}/corosync-qdevice-tool
%{_mandir}/man8/corosync-qdevice*

%changelog
* Sun Jan 10 2027 Quorate maintainers <maintainers@quorate.example> - 0.3.3-1
- Fixes for advice that could lose writes. Read CHANGELOG.md before you upgrade.

* Sun Jan 10 2027 Quorate maintainers <maintainers@quorate.example> - 0.3.2-1
- Fixes for advice that could lose writes. Read CHANGELOG.md before you upgrade.

* Sat Jan 09 2027 Quorate maintainers <maintainers@quorate.example> - 0.3.1-1
- Fixes for advice that could lose writes, and for CA rollovers. See CHANGELOG.md.

* Fri Jan 08 2027 Quorate maintainers <maintainers@quorate.example> - 0.3.0-1
- The core needs secauth or crypto_* if a ring key exists. Read CHANGELOG.md before you upgrade.

* Wed Jan 06 2027 Quorate maintainers <maintainers@quorate.example> - 0.2.0-1
- Stale nodes now wait by default. Read CHANGELOG.md before you upgrade.

* Tue Dec 29 2026 Quorate maintainers <maintainers@quorate.example> - 0.1.0-1
- First release
