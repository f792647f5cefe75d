# As few tasks as possible, because each one starts Python on every host. `call` names a function in library/.
# The plugin sets `phase`: "all" if no package is missing, "install" if some are, "remove" to remove the service.

# Before the package source that names it: apt refuses to work while the key of one of its sources is missing.
- name: Fetch the repository's key
  host_state: {call: fetch_key, key: "{{ repository_key }}"}
  when: repository_key is defined

- name: Files, then units
  host_state: {call: converge, request: "{{ request | combine({'contents': contents}) }}", phase: "{{ phase }}"}
  when: phase != "install"

- name: Packages
  when: phase == "install"
  block:
    # Needed to format a blank data volume, which is mounted before the files are written. The site's package source is one of
    # these files, so the tools come from the system's own sources.
    - name: Install the file system's tools
      host_state: {call: install_packages, packages: [{name: xfsprogs}]}
      when: "'xfsprogs' in install | map(attribute='name')"

    # Before the packages: they may need a package source from these files, and may start their service immediately.
    - name: Files
      host_state: {call: converge, request: "{{ request | combine({'contents': contents}) }}", phase: files}

    - name: Install packages
      host_state: {call: install_packages, packages: "{{ install }}"}
      when: install | length > 0

    - name: Install package files and tarballs
      host_state: {call: install_artifact, artifact: "{{ item }}"}
      loop: "{{ artifacts }}"

    - name: Install Node.js
      host_state: {call: install_node, artifact: "{{ nodejs }}"}
      when: nodejs is defined

    - name: Units
      host_state: {call: converge, request: "{{ request | combine({'contents': contents}) }}", phase: units}
