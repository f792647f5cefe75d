"""generate.py CARD SEED EVENTS OUTPUT: runs Pythia 8, and writes histograms of central charged particles.

Each event gives each histogram one entry, so entries are independent. The cross section goes into xsec.txt.
"""

import json
import sys
from pathlib import Path

import pythia8mc

BINS = 12
MULTIPLICITY, LEADING_PT = "charged particles in |eta| < 0.8", "their highest pT (GeV)"
BIN_WIDTHS = {MULTIPLICITY: 5, LEADING_PT: 0.4}
MAX_TRIES = 10

card, seed, events, output = sys.argv[1:]
pythia = pythia8mc.Pythia()
settings = ["Random:setSeed = on", f"Random:seed = {seed}"]
if not (pythia.readFile(card) and all(map(pythia.readString, settings)) and pythia.init()):
    sys.exit(f"Pythia does not accept {card}")

counts = {title: [0] * BINS for title in BIN_WIDTHS}
for _ in range(int(events)):
    if not any(pythia.next() for _ in range(MAX_TRIES)):
        sys.exit(f"{MAX_TRIES} events in a row have failed")
    momenta = [p.pT() for p in pythia.event if p.isFinal() and p.isCharged() and abs(p.eta()) < 0.8]
    for title, value in {MULTIPLICITY: len(momenta), LEADING_PT: max(momenta, default=0)}.items():
        # The last bin includes the overflow.
        counts[title][min(int(value / BIN_WIDTHS[title]), BINS - 1)] += 1

histograms = {title: {"binWidth": width, "counts": counts[title]} for title, width in BIN_WIDTHS.items()}
Path(output).write_text(json.dumps(histograms))
Path("xsec.txt").write_text(f"{pythia.infoPython().sigmaGen():.2f} mb\n")
