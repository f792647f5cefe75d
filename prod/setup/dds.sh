# DDS in /opt/dds, with which the framework counts the agents of sessions. The tarball has the folder dds.
dds=https://downloads.example.org/dds.tar
sha256=0000000000000000000000000000000000000000000000000000000000000000

cd /opt || exit
curl -fsSL -o dds.tar "$dds"
echo "$sha256  dds.tar" | sha256sum --check
tar --no-same-owner -xf dds.tar
rm dds.tar
