#!/bin/sh
# Installs Pythia 8 on an agent. A real site would take it from CVMFS.
set -eu
apt-get -q update
DEBIAN_FRONTEND=noninteractive apt-get -q -y -o DPkg::Lock::Timeout=300 install python3-venv
python3 -m venv /opt/pythia
/opt/pythia/bin/pip install --only-binary :all: pythia8mc==8.317.2
