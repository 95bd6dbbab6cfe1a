# SPDX-License-Identifier: BSD-3-Clause
- name: List the installed packages
  ansible.builtin.package_facts:

- name: Check that the role can run
  ansible.builtin.assert:
    that:
      - quorate_arbiter in hostvars
      - ('corosync-qnetd' if inventory_hostname == quorate_arbiter else 'corosync-qdevice') not in ansible_facts.packages
    fail_msg: Set quorate_arbiter. Replacing Debian's packages stops their daemons, so follow howto/migrate.md for that.
    quiet: true

- name: Add the repository
  when: quorate_repository != ""
  block:
    - name: Get its key
      ansible.builtin.get_url:
        url: "{{ quorate_repository }}/quorate.asc"
        dest: /etc/apt/keyrings/quorate.asc
        mode: "0644"
    - name: Add its source
      ansible.builtin.copy:
        content: |
          deb [signed-by=/etc/apt/keyrings/quorate.asc] {{ quorate_repository }} {{ ansible_facts.distribution_release }} main
        dest: /etc/apt/sources.list.d/quorate.list
        mode: "0644"

- name: Install the packages
  ansible.builtin.apt:
    name: [quorate, "quorate-{{ 'arbiter' if inventory_hostname == quorate_arbiter else 'device' }}"]
    update_cache: "{{ 'quorate' not in ansible_facts.packages }}"

- name: Keep Debian's packages from replacing them
  ansible.builtin.copy:
    content: |
      Package: corosync-qnetd corosync-qdevice
      Pin: version *
      Pin-Priority: -1
    dest: /etc/apt/preferences.d/quorate
    mode: "0644"

- name: Run the arbiter
  when: inventory_hostname == quorate_arbiter
  ansible.builtin.service:
    name: corosync-qnetd
    enabled: true
    state: started

- name: Set up the nodes
  when: inventory_hostname != quorate_arbiter
  ansible.builtin.import_tasks: node.yml

- name: Set up notifications
  ansible.builtin.command:
    cmd: quorate notify -
    stdin: "{{ item }}"
  loop: "{{ quorate_notify }}"
  register: quorate_added
  changed_when: "'already' not in quorate_added.stdout"
  no_log: true
