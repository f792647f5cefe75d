#!/bin/sh
# Started by `dds-submit -r mesos --path /usr/lib/mesos-dds/plugins`. Node.js must not use the commander's libraries.
unset LD_LIBRARY_PATH
exec /usr/bin/mesos-dds plug-in "$@"
