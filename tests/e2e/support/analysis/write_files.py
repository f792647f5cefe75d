"""write_files.py FOLDER COUNT: ROOT file number N has 100 + N events, all in bin N, so each file is seen in the sum."""

import sys

import numpy
import uproot

for number in range(int(sys.argv[2])):
    with uproot.recreate(f"{sys.argv[1]}/{number}.root") as file:
        file.mktree("Events", {"pt": "float64"}).extend({"pt": numpy.full(100 + number, number + 0.5)})
