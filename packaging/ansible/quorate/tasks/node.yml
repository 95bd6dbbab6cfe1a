# SPDX-License-Identifier: BSD-3-Clause
- name: Ask for the cluster
  ansible.builtin.command: quorate --timeout=20 --format=json
  register: quorate_status
  failed_when: quorate_status.rc > 2 or (quorate_status.stdout | from_json).cluster is none
  changed_when: false
  check_mode: false

- name: Ask for its arbiter
  ansible.builtin.command: corosync-cmapctl quorum.device.net.host
  register: quorate_host
  failed_when: quorate_host.rc > 1
  changed_when: false
  check_mode: false

# join refuses a change that is unsafe, and a move from another arbiter. Those are for a person to decide.
- name: Join
  when:
    - not ansible_check_mode
    - quorate_arbiter_address not in quorate_host.stdout.split() or not (quorate_state.arbiter or {}).get('connected')
  vars:
    quorate_state: "{{ quorate_status.stdout | from_json }}"
    # join sets stale_node only when it adds the arbiter. Otherwise the last task of this file does.
    quorate_join_options: >-
      {{ ['--stale-node=' ~ quorate_stale_node]
         if quorate_stale_node != "" and quorate_arbiter_address not in quorate_host.stdout.split() else [] }}
  block:
    - name: Invite the node
      ansible.builtin.command:
        argv:
          - quorate
          - invite
          - --timeout=20
          - --host={{ quorate_arbiter_address }}
          - "{{ quorate_state.cluster.name }}"
          - "{{ (quorate_state.cluster.nodes | selectattr('this_node') | first).name }}"
      delegate_to: "{{ quorate_arbiter }}"
      register: quorate_invitation
      throttle: 1
      no_log: true

    # Status 4: it goes on in the background, and waits for the other nodes.
    - name: Join the arbiter
      ansible.builtin.command:
        argv: "{{ ['quorate', 'join', '--timeout=20', '--yes', quorate_arbiter_address] + quorate_join_options }}"
        stdin: "{{ quorate_invitation.stdout.split() | last }}"
      register: quorate_join
      failed_when: quorate_join.rc not in [0, 4]
      throttle: 1
      no_log: true

    - name: Wait for the arbiter's vote
      ansible.builtin.command: quorate --format=json
      register: quorate_after
      until: ((quorate_after.stdout | from_json).arbiter or {}).get('vote', false)
      retries: 30
      delay: 2
      failed_when: quorate_after.rc > 2
      changed_when: false
  # no_log keeps the code out of the logs, but hides errors too. The code is only in the standard output of invite.
  rescue:
    - name: Say why the node has not joined
      ansible.builtin.fail:
        msg:
          - "{{ quorate_join.stdout | default('') }}"
          - "{{ ansible_failed_result.stderr | default('Run quorate doctor on this node.', true) }}"

- name: Set stale_node
  when: quorate_stale_node != "" and not ansible_check_mode
  block:
    - name: Ask for its value
      ansible.builtin.command: corosync-cmapctl quorum.device.net.stale_node
      register: quorate_setting
      failed_when: quorate_setting.rc > 1
      changed_when: false

    - name: Change it
      when: quorate_stale_node not in quorate_setting.stdout.split()
      ansible.builtin.command:
        argv: [quorate, set, --timeout=20, --yes, stale_node, "{{ quorate_stale_node }}"]
      register: quorate_set
      failed_when: quorate_set.rc not in [0, 4]
      throttle: 1

    - name: Wait until it has changed
      ansible.builtin.command: corosync-cmapctl quorum.device.net.stale_node
      register: quorate_setting
      until: quorate_stale_node in quorate_setting.stdout.split()
      retries: 30
      delay: 2
      changed_when: false
