# What tasks need on every agent: the libraries of the releases, xrdcp, /cvmfs, and Work Queue's worker.
# The hosts' package repositories must have CVMFS, with the keys of these repositories.
repositories="sw.example.org grid.example.org"
proxy=http://squid.example.org:3128
# A tarball of the folder that this creates: micromamba create -p /opt/cctools -c conda-forge ndcctools=7.16.4
cctools=https://downloads.example.org/cctools.tar
sha256=0000000000000000000000000000000000000000000000000000000000000000

if command -v apt-get >/dev/null; then
    apt-get update
    apt-get install -y --no-install-recommends curl cvmfs openssl xrootd-client
else
    # EPEL has XRootD, the node exporter and restic. It depends on CRB.
    dnf install -y dnf-plugins-core epel-release
    dnf config-manager --set-enabled crb
    dnf install -y cvmfs libX11 libXext libXft libXpm mesa-libGLU openssl tar xrootd-client
fi

echo "CVMFS_HTTP_PROXY=$proxy" >/etc/cvmfs/default.local
for name in $repositories; do
    mkdir -p "/cvmfs/$name"
    grep -q "^$name " /etc/fstab || echo "$name /cvmfs/$name cvmfs defaults,_netdev,nodev 0 0" >>/etc/fstab
    mountpoint -q "/cvmfs/$name" || mount "/cvmfs/$name"
done

cd /opt || exit
curl -fsSL -o cctools.tar "$cctools"
echo "$sha256  cctools.tar" | sha256sum --check
tar --no-same-owner -xf cctools.tar
rm cctools.tar
