"""compare.py REFERENCE INPUT REPORT PLOT: compares the shapes of histograms, and exits with 1 if any differs."""

import html
import json
import math
import sys
from pathlib import Path
from statistics import NormalDist

MIN_P_VALUE = 0.001
WIDTH, HEIGHT, MARGIN = 360, 240, 60
# The plot's logarithmic axis goes down from 1.
DECADES = 3


def compare_shapes(reference: list[int], sample: list[int]) -> tuple[float, int, float]:
    """Pearson's test of homogeneity: chi2, its degrees of freedom, and the p-value as Wilson and Hilferty give it."""
    n, m = sum(reference), sum(sample)
    bins = [(r, s) for r, s in zip(reference, sample) if r + s > 0]
    chi2 = sum((m * r - n * s) ** 2 / (r + s) for r, s in bins) / (n * m)
    freedom = len(bins) - 1
    variance = 2 / (9 * freedom)
    return chi2, freedom, 1 - NormalDist(1 - variance, math.sqrt(variance)).cdf((chi2 / freedom) ** (1 / 3))


def to_y(share: float) -> float:
    return round(-math.log10(max(share, 10**-DECADES)) * HEIGHT / DECADES, 1)


def label(x: float, y: float, text: object, anchor: str = "middle", colour: str = "black") -> str:
    return f'<text x="{x}" y="{y}" text-anchor="{anchor}" fill="{colour}">{html.escape(str(text))}</text>'


def draw_panel(title: str, finding: str, bin_width: float, reference: list[int], sample: list[int]) -> str:
    step = WIDTH / len(reference)
    outline = "".join(f"V{to_y(count / sum(reference))}h{step}" for count in reference)
    parts = [
        f'<path d="M0 {HEIGHT}{outline}V{HEIGHT}" fill="#dbe9f6" stroke="#1f6fb4"/>',
        f'<rect width="{WIDTH}" height="{HEIGHT}" fill="none" stroke="black"/>',
        f'<g transform="rotate(-90)">{label(-HEIGHT / 2, -42, "share of events")}</g>',
        label(WIDTH / 2, -12, finding),
        label(WIDTH / 2, HEIGHT + 38, title),
        label(WIDTH - 8, 18, f"reference, {sum(reference)} events", "end", "#1f6fb4"),
        label(WIDTH - 8, 34, f"this run, {sum(sample)} events", "end"),
        *(label(-5, to_y(10**-power) + 4, 10**-power, "end") for power in range(DECADES + 1)),
        *(label(edge * step, HEIGHT + 16, f"{edge * bin_width:g}") for edge in range(0, len(reference), 2)),
    ]
    for index, count in enumerate(sample):
        x = (index + 0.5) * step
        low, y, high = (to_y((count + sign * math.sqrt(count)) / sum(sample)) for sign in (-1, 0, 1))
        parts.append(f'<circle cx="{x}" cy="{y}" r="2.5"/><path d="M{x} {low}V{high}" stroke="black"/>')
    return "\n".join(parts)


def main(reference_file: Path, input_file: Path, report: Path, plot: Path) -> int:
    references, samples = json.loads(reference_file.read_text()), json.loads(input_file.read_text())
    lines, panels, differs = [], [], False
    for index, (title, reference) in enumerate(references.items()):
        chi2, freedom, p_value = compare_shapes(reference["counts"], samples[title]["counts"])
        differs |= p_value < MIN_P_VALUE
        verdict = "differs" if p_value < MIN_P_VALUE else "agrees"
        finding = f"{verdict}, chi2/ndf = {chi2:.1f}/{freedom}, p = {p_value:.4f}"
        lines.append(f"{title}: {finding}\n")
        panel = draw_panel(title, finding, reference["binWidth"], reference["counts"], samples[title]["counts"])
        panels.append(f'<g transform="translate({MARGIN + index * (WIDTH + 2 * MARGIN)} {MARGIN})">{panel}</g>')
    plot.write_text(
        f'<svg xmlns="http://www.w3.org/2000/svg" font-family="sans-serif" font-size="12" style="background: white"'
        f' viewBox="0 0 {len(panels) * (WIDTH + 2 * MARGIN)} {HEIGHT + 2 * MARGIN}">{"".join(panels)}</svg>\n'
    )
    # The report comes last. Python also exits with 1 when it crashes, and that must not look like a verdict.
    report.write_text("".join(lines))
    print(*lines, sep="", end="")
    return int(differs)


sys.exit(main(*map(Path, sys.argv[1:])))
