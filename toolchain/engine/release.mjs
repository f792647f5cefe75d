// The official release of the pinned version, downloaded once into the cache.
import { existsSync, mkdirSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { withLock } from "../lock.mjs";
import { cacheDir, digest } from "../places.mjs";
import { Failure, run, step } from "../steps.mjs";
import { fetchFile, fetchText, readMirror } from "./download.mjs";
import { pulumiVersion } from "./versions.mjs";

/** Where Pulumi publishes a release; its install script knows the same two places. */
const places = [`https://github.com/pulumi/pulumi/releases/download/v${pulumiVersion}`, "https://get.pulumi.com/releases/sdk"];
const archive = `pulumi-v${pulumiVersion}-${process.platform}-${process.arch}.tar.gz`;
const checksums = `pulumi-${pulumiVersion}-checksums.txt`;

export const releaseDir = () => join(cacheDir(), "engine", `release-${pulumiVersion}-${process.platform}-${process.arch}`);

/** @param {string} text lines as sha256sum writes them */
export function findChecksum(text, file) {
  const line = text.split("\n").map((words) => words.trim().split(/\s+/)).find(([, name]) => name?.replace(/^\*?(\.\/)?/, "") === file);
  return line && /^[0-9a-f]{64}$/.test(line[0]) ? line[0] : undefined;
}

/** The first place that answers, and the checksum that it publishes. */
async function findPlace(limit) {
  const mirror = readMirror();
  const ask = async (place) => ({ place, text: await fetchText(`${place}/${checksums}`, { limit }) });
  const found = await Promise.any((mirror ? [mirror] : places).map(ask)).catch(({ errors }) => {
    throw new Failure(errors.map(({ message }) => message).join("; "));
  });
  const checksum = findChecksum(found.text, archive);
  if (checksum === undefined) throw new Failure(`${found.place}/${checksums} does not list ${archive}`);
  return { place: found.place, checksum };
}

async function download(dir, note) {
  const { place, checksum } = await findPlace();
  const file = join(dir, archive);
  const received = await fetchFile(`${place}/${archive}`, file, { note });
  if (received !== checksum) throw new Failure(`${place}/${archive} has the SHA-256 ${received}, but ${checksum} is published`);
  note("unpacking");
  const bin = join(dir, "bin");
  mkdirSync(bin);
  await run("tar", ["-xzf", file, "-C", bin, "--strip-components=1", "--no-same-owner"]);
  rmSync(file);
  const { stdout } = await run(join(bin, "pulumi"), ["version"], { env: { ...process.env, PULUMI_HOME: dir, PULUMI_SKIP_UPDATE_CHECK: "true" } });
  if (stdout.trim().replace(/^v/, "") !== pulumiVersion) throw new Failure(`${place}/${archive} contains version "${stdout.trim()}"`);
}

const RETRY_AFTER_MS = 24 * 3600_000;
/** A command that already has an engine waits no longer for a server. */
const RETRY_ANSWER_MS = 1500;

/** Each mirror has its own record, so that a new one is tried at once. */
const attemptFile = () => `${releaseDir()}.tried-${digest({ texts: [process.env.PULUMI_MESOS_DOWNLOADS ?? ""] })}`;

/** Whether the release has become available since the last attempt. Asks at most once a day. */
export async function isReleaseBack() {
  const triedMs = statSync(attemptFile(), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  if (Date.now() - triedMs < RETRY_AFTER_MS) return false;
  try {
    // This fails in a read-only cache, which could not take the release either.
    writeFileSync(attemptFile(), "");
    await findPlace(RETRY_ANSWER_MS);
    return true;
  } catch {
    return false;
  }
}

/**
 * @returns {Promise<string>} its folder; the programs are in `bin`
 * @throws {Failure} when no server answers or the checksum differs
 */
export async function ensureRelease({ log }) {
  const dir = releaseDir();
  if (existsSync(dir)) return dir;
  mkdirSync(dirname(dir), { recursive: true });
  await withLock(`${dir}.lock`, async () => {
    if (existsSync(dir)) return;
    writeFileSync(attemptFile(), "");
    const work = `${dir}.new`;
    rmSync(work, { recursive: true, force: true });
    mkdirSync(work);
    try {
      await step(`engine: download Pulumi ${pulumiVersion}`, ({ note }) => download(work, note), { log });
      renameSync(work, dir);
    } finally {
      rmSync(work, { recursive: true, force: true });
    }
  }, { log });
  return dir;
}
