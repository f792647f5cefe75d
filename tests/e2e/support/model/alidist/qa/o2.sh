#!/bin/sh
test "$("$INSTALLED/O2/latest/bin/o2-events" 1 5 | wc -l)" = 5
