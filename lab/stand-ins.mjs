// Debian packages of the stand-ins for Marathon and Metronome, for the lab's repository. Only the lab uses them.
import { join } from "node:path";
import { cacheDir } from "../toolchain/places.mjs";
import { ensureProgramPackages } from "../toolchain/programs.mjs";
import { say } from "../toolchain/steps.mjs";

const standIn = (what) => ({
  what: `${what}, for the pulumi-mesos lab`,
  more: "It runs its work on Mesos. It is not the program that it stands in for and\nholds none of its code; it is for tests only.",
  // As the real packages do. Java's keytool makes the server's keystore.
  depends: "openjdk-17-jre-headless | openjdk-21-jre-headless",
});

const standIns = {
  "marathon-stand-in": standIn("answers as Marathon 1.11 was recorded to answer"),
  "metronome-stand-in": standIn("answers as Metronome 0.6 was recorded to answer"),
};

/** Builds both packages from the current sources, which their version identifies. @returns their paths */
export const ensureStandInPackages = ({ log = say } = {}) =>
  ensureProgramPackages({ programs: standIns, target: "stand-ins", bundles: join("bin", "lab"), dir: join(cacheDir(), "stand-ins"), log });
