#!/bin/sh
# Installs the lab's stand-in for DDS, starts a session, and hands its worker package to the framework.
# A session ends when its host reboots. To start another one, add `version: 2` to this step.
set -eu
mkdir -p /opt/dds /srv/dds
cd /opt/dds
curl -fsS --remote-name-all "$SOURCE/stand_in.py" "$SOURCE/scout.sh"
chmod 755 stand_in.py
for tool in session info prep-worker submit; do ln -sf stand_in.py "dds-$tool"; done
# shellcheck disable=SC2016
echo 'PATH=/opt/dds:$PATH' >DDS_env.sh

id physicist >/dev/null 2>&1 || useradd --create-home physicist
id dds >/dev/null 2>&1 || useradd --system dds
run_tool() { runuser -l physicist -c ". /opt/dds/DDS_env.sh; $*"; }

session=$(run_tool dds-session start | sed -n 's/.*DDS session ID: //p')
package=$(run_tool dds-prep-worker -a "$session" -b lab -t 2 -g mesos | sed -n '$s/^DDS worker package: //p')
install -o dds -m 0600 "$package" /srv/dds/DDSWorker.sh
