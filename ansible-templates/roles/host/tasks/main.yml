# `call` names a function of the program in files/. The order is that of `pulumi-mesos up`.
- name: Compare the host with the export
  mesos_host: {call: find_differences}
  register: mesos_found

- name: Repair the service
  when:
    - mesos_found.differences | length > 0
    - not (mesos_only_if_down and mesos_found.serving)
  block:
    - name: Keep the quorum
      when: mesos_found.serving and mesos_found.restarts and mesos_found.othersNeeded > 0
      block:
        - name: Ask the other members
          mesos_host: {call: probe, member: "{{ item }}"}
          delegate_to: "{{ item }}"
          loop: "{{ mesos_found.otherMembers }}"
          ignore_unreachable: true
          register: mesos_others

        - name: Check that the quorum survives a restart
          ansible.builtin.assert:
            that: mesos_others.results | selectattr('serving', 'defined') | selectattr('serving') | list | length >= mesos_found.othersNeeded
            fail_msg: A restart on {{ inventory_hostname }} would lose the quorum. Bring the other members back first.
            quiet: true

    - name: Write the files and install packages
      mesos_host: {call: prepare_repair}

    - name: Install package files and tarballs
      mesos_host: {call: install_artifact, artifact: "{{ item }}"}
      loop: "{{ mesos_found.artifacts }}"
      loop_control: {label: "{{ item.source | basename }}"}

    - name: Install Node.js
      mesos_host: {call: install_node, artifact: "{{ mesos_found.nodejs }}"}
      when: mesos_found.lacksNode

    - name: Start or restart the units, and wait until they serve
      mesos_host: {call: finish_repair, written: "{{ mesos_found.written }}", crashing: "{{ mesos_found.crashing }}"}
