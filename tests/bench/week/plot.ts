/** Draws weeks as stacked areas, for the manual. */
import { groupBy } from "../../../common/groupBy";
import { DAY, HOUR, WEEK } from "./load";
import type { Sample } from "./tally";

const BANDS = [
    { title: "builds", names: /^builds/, colour: "#b03a2e" },
    { title: "apps, analysis, DDS", names: /^(services|analysis|dds)/, colour: "#2e8b57" },
    { title: "validations", names: /^validation/, colour: "#e69f00" },
    { title: "production A", names: /^production-a/, colour: "#1f6fb4" },
    { title: "production B", names: /^production-b/, colour: "#8fc1e8" },
];
const DAYS = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];
const [LEFT, WIDTH, HEIGHT, GAP, MAX_CORES, BIN_SEC] = [40, 672, 165, 50, 550, HOUR / 2];

/** The mean over these samples. */
export function averageCores(samples: readonly Sample[], names: RegExp): number {
    const coreSec = samples.flatMap(({ cores, lengthSec }) =>
        Object.entries(cores).map(([name, count]) => (names.test(name) ? count * lengthSec : 0)),
    );
    return coreSec.reduce((a, b) => a + b, 0) / samples.reduce((sum, { lengthSec }) => sum + lengthSec, 0);
}

function drawPanel([title, samples]: [string, readonly Sample[]], index: number): string {
    const bottom = (index + 1) * (HEIGHT + GAP);
    const toX = (sec: number): number => LEFT + (WIDTH * sec) / WEEK;
    const toY = (cores: number): number => Math.round(bottom - (HEIGHT * cores) / MAX_CORES);
    const bins = [...groupBy(samples, ({ atSec }) => String(Math.floor(atSec / BIN_SEC))).values()];
    const areas = BANDS.map(({ colour }, band) => {
        const tops = bins.map((bin) =>
            BANDS.slice(0, band + 1).reduce((sum, { names }) => sum + averageCores(bin, names), 0),
        );
        return `<path fill="${colour}" d="M${LEFT} ${bottom}${tops.map((top) => `V${toY(top)}h${toX(BIN_SEC) - LEFT}`).join("")}V${bottom}z"/>`;
    });
    return [
        `<text x="${LEFT}" y="${bottom - HEIGHT}" font-weight="bold">${title}</text>`,
        ...areas.reverse(),
        ...[0, 250, 500].map(
            (cores) => `<text x="${LEFT - 6}" y="${toY(cores) + 4}" text-anchor="end">${cores}</text>`,
        ),
        ...DAYS.map((day, number) => `<text x="${toX(number * DAY)}" y="${bottom + 15}">${day}</text>`),
    ].join("\n");
}

/** @param weeks by their titles */
export function plotWeeks(weeks: Readonly<Record<string, readonly Sample[]>>): string {
    const panels = Object.entries(weeks).map(drawPanel);
    const legend = BANDS.map(
        ({ title, colour }, index) =>
            `<text x="${LEFT + 140 * index}" y="20"><tspan fill="${colour}">■</tspan> ${title}</text>`,
    );
    return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${LEFT + WIDTH + 10} ${panels.length * (HEIGHT + GAP) + 25}" font-family="sans-serif" font-size="11">
<rect width="100%" height="100%" fill="white"/>
${[...legend, ...panels].join("\n")}
</svg>
`;
}
