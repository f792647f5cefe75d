"""add.py OUTPUT INPUT...: adds histograms bin by bin."""

import json
import sys
from pathlib import Path

total, *others = (json.loads(Path(name).read_text()) for name in sys.argv[2:])
for other in others:
    for title, histogram in total.items():
        histogram["counts"] = [a + b for a, b in zip(histogram["counts"], other[title]["counts"])]
Path(sys.argv[1]).write_text(json.dumps(total))
