// A Debian package of aliBuild, which Debian lacks. It contains the wheels that alibuild.txt pins.
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { ensurePinnedVenv, ensureVenvPackage } from "./venvPackage.mjs";

const requirements = join(dirname(fileURLToPath(import.meta.url)), "alibuild.txt");

/** As alibuild.txt has it. */
export const aliBuildVersion = /^alibuild==(\S+)/m.exec(readFileSync(requirements, "utf8"))[1];

const environment = {
  name: "alibuild",
  title: "aliBuild",
  version: aliBuildVersion,
  requirements,
  description: "builds software and its dependencies from recipes\n aliBuild of the ALICE experiment, as PyPI has it, without its S3 store.",
  depends: ["git", "rsync"],
  commands: ["aliBuild"],
  omitted: /\/(pip[\d.]*|setuptools|pkg_resources|_distutils_hack|__pycache__|distutils-precedence\.pth)(-[^/]*)?$/,
};

/** @returns the folder of aliBuild's environment on this machine */
export const ensureAliBuild = (options) => ensurePinnedVenv(environment, options);

/** @returns path of the package below `options.dir` */
export const ensureAliBuildPackage = (options) => ensureVenvPackage(environment, options);
