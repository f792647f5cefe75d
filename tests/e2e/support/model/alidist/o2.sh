package: O2
version: "%(tag_basename)s"
tag: main
source: https://git.example.org/alice/O2.git
---
#!/bin/sh
make VPATH="$SOURCEDIR" o2-events
install -D -t "$INSTALLROOT/bin" o2-events "$SOURCEDIR/o2-mc" "$SOURCEDIR/o2-relval"
