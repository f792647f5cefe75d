// The register of the labs on this machine. Only the last lab may delete the caches that they share.
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { cacheDir } from "../toolchain/places.mjs";
import { Failure } from "../toolchain/steps.mjs";

const registerDir = () => join(cacheDir(), "labs");
const entryFile = ({ dir }) => join(registerDir(), encodeURIComponent(resolve(dir)));

/** Declares that this lab uses the caches. */
export function registerLab(settings) {
  mkdirSync(registerDir(), { recursive: true });
  writeFileSync(entryFile(settings), `${resolve(settings.dir)}\n`);
}

/** For a lab that has no hosts any more. */
export const unregisterLab = (settings) => rmSync(entryFile(settings), { force: true });

/** Folders of the other labs that have hosts, on or off. */
export function listOtherLabs({ dir }) {
  const labs = existsSync(registerDir()) ? readdirSync(registerDir()).map((name) => readFileSync(join(registerDir(), name), "utf8").trim()) : [];
  const hasHosts = (lab) => existsSync(join(lab, "hosts")) && readdirSync(join(lab, "hosts")).length > 0;
  return labs.filter((lab) => lab !== resolve(dir) && hasHosts(lab)).sort();
}

/** @throws {Failure} when another lab uses the caches */
export function refuseShared(settings) {
  const labs = listOtherLabs(settings);
  if (labs.length === 0) return;
  throw new Failure(
    `nothing was removed: tree, packages and caches are used by ${labs.length === 1 ? "another lab" : `${labs.length} other labs`}: ${labs.join(", ")}. ` +
      `Run this without --all, or remove the other labs first (PULUMI_MESOS_LAB=${labs[0]} npx pulumi-mesos lab down)`,
  );
}
