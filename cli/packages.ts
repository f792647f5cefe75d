import { importModule } from "../common/importModule";
import { runIn, unbundledVerb } from "./unbundled";
import type { OptionsOf } from "./verb";

const declarePackages = () =>
    unbundledVerb("packages", {
        summary: "build packages of the workloads' programs",
        description:
            "Builds Debian packages of the workloads' programs, and prints their paths. A site does not need them: up copies the programs.",
    })
        .option("--rpm", "also build RPM packages, except for aliBuild and mesos-analysis-env")
        .option(
            "--analysis",
            "also build mesos-analysis-env: JupyterLab, Dask, uproot and coffea for workloads.analysis",
        )
        .option(
            "--requirements <FILE>",
            "build mesos-analysis-env from this file, which pins every wheel with its hashes",
        );

interface Programs {
    readonly buildPackages: (options: OptionsOf<typeof declarePackages>) => Promise<void>;
}

export const packagesVerb = () =>
    declarePackages().action((options) =>
        runIn(options, async () => (await importModule<Programs>("toolchain/programs.mjs")).buildPackages(options)),
    );
