/** Texts for property tests of escaping: the same ones in every run. */
import { below, chance } from "../unit/clients/scheduler/random";

const pieces = [
    ..."'\"\\$`#%&@/:;?=+*~!|<>(){}[] \t\n-aZ7ü€".split(""),
    "😀",
    "$HOME",
    "$(echo x)",
    "\\n",
    "%h",
    "{{",
    "$&",
];

/** @param excluded what the format cannot hold */
export function awkwardTexts(count: number, excluded?: RegExp): string[] {
    const random = chance(22);
    const makeText = (): string =>
        Array.from({ length: 1 + below(random, 10) }, () => pieces[below(random, pieces.length)]).join("");
    const texts = ["Côte d'Azur", 'p"w\\d7', "a/b@c", ...pieces, ...Array.from({ length: count }, makeText)];
    return texts.filter((text) => excluded?.test(text) !== true);
}
