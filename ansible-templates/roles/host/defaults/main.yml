# The role also needs `mesos_service`: the name of a file in hosts/HOST of the export, without ".json".

# The folder of the export.
mesos_export: "{{ role_path }}/../.."
# Leaves a service that serves as it is.
mesos_only_if_down: false
