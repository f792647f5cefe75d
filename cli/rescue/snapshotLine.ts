/** A snapshot's line in `backup list`. Scripts read its first columns, so new ones go at the end. */
import { formatCount } from "../../common/wording";
import type { Snapshot } from "../../operations/rescue/data/hostData";

const UNITS = ["B", "KiB", "MiB", "GiB", "TiB"];

function formatBytes(bytes: number): string {
    const power = Math.max(
        0,
        UNITS.findLastIndex((_, index) => bytes >= 1024 ** index),
    );
    return `${(bytes / 1024 ** power).toFixed(power === 0 ? 0 : 1)} ${UNITS[power] ?? ""}`;
}

export function formatSnapshot(
    name: string,
    { id, timeMs, host, source, tags: { bytes, files }, isApart }: Snapshot,
): string {
    const time = `${new Date(timeMs).toISOString().slice(0, 19)}Z`;
    const size = bytes === undefined ? "size unknown" : formatBytes(Number(bytes));
    const cells = [`data ${name}`, id.slice(0, 8), time, ...new Set([host, source]), size];
    if (files !== undefined) cells.push(formatCount(Number(files), "file"));
    if (isApart === true) cells.push("(apart)");
    return cells.join("  ");
}
