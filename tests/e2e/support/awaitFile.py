"""Waits for a new file that matches a pattern. On User-mode Linux, a loop in the shell would be too slow."""

import glob
import sys
import time

pattern, deadline = sys.argv[1], time.monotonic() + float(sys.argv[2])
known = set(glob.glob(pattern))
print("watching", flush=True)
while set(glob.glob(pattern)) <= known and time.monotonic() < deadline:
    time.sleep(0.1)
print("found" if time.monotonic() < deadline else "no such file", flush=True)
