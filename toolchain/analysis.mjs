// What `workloads.analysis` needs of Python on the agents: the project's module, and a Debian package of an environment.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { projectDir } from "./places.mjs";
import { Failure } from "./steps.mjs";
import { ensureVenvPackage } from "./venvPackage.mjs";

const pinned = join(projectDir, "toolchain", "analysis.txt");
const needed = ["distributed", "jupyterlab", "cryptography"];

/** The texts of pulumi_mesos_dask, by their paths in the package mesos-analysis. */
export function readDaskModule() {
  const folder = "python/pulumi_mesos_dask";
  const dir = join(projectDir, "workloads", "analysis", "program", folder);
  const names = readdirSync(dir).filter((name) => name.endsWith(".py")).sort();
  return Object.fromEntries(names.map((name) => [`${folder}/${name}`, readFileSync(join(dir, name), "utf8")]));
}

/** @returns path of the package below `dir` */
export async function ensureAnalysisEnvironment({ requirements = pinned, dir, log }) {
  if (!existsSync(requirements)) throw new Failure(`there is no file ${requirements}`);
  const text = readFileSync(requirements, "utf8");
  const lacking = needed.filter((name) => !new RegExp(`^${name}==`, "im").test(text));
  if (lacking.length > 0)
    throw new Failure(`${requirements} does not pin ${lacking.join(", ")}: add what is missing, and run pip-compile --generate-hashes`);
  const environment = {
    name: "mesos-analysis-env",
    title: "Python environment for analysis",
    version: JSON.parse(readFileSync(join(projectDir, "package.json"), "utf8")).version,
    requirements: resolve(requirements),
    description: "Python environment for interactive analysis\n JupyterLab, Dask and the libraries of analysts, as PyPI has them.",
    depends: ["libstdc++6"],
  };
  return ensureVenvPackage(environment, { dir, log });
}
