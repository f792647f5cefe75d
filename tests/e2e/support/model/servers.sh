#!/bin/sh
# The servers around the model site: Git, the storage and an Alertmanager. /srv/git/alice has the sources, /srv/robot.* a certificate.
set -eu
# The package's own settings would send mail.
mkdir -p /etc/prometheus
echo '{route: {receiver: nobody}, receivers: [{name: nobody}]}' >/etc/prometheus/alertmanager.yml
apt-get -q update
apt-get -qy -o Dpkg::Options::=--force-confold install --no-install-recommends git prometheus-alertmanager xrootd-server </dev/null

git config --global user.name developer
git config --global user.email developer@localhost
create_repository() {
    mv "/srv/git/alice/$1" "/srv/git/alice/$1.git"
    cd "/srv/git/alice/$1.git"
    git init -q -b "$2"
    git add .
    git commit -qm first
}
create_repository alidist master
create_repository O2 main
git tag v1
systemd-run git daemon --export-all --base-path=/srv/git

install -d -o xrootd /alice /alice/raw
for run in 1 2 3; do echo $run >/alice/raw/run$run.root; done
systemd-run --uid xrootd xrootd /alice
systemd-run openssl s_server -www -accept 443 -cert /srv/robot.pem -key /srv/robot.key
