import { importModule } from "./importModule";
import type { OptionsOf } from "./verb";
import { runIn, unbundledVerb } from "./unbundled";

const declarePackages = () =>
    unbundledVerb("packages", {
        summary: "build packages of the programs that workloads need",
        description:
            "Builds Debian packages of the programs that workloads need, for your package repository, and prints their paths.",
        ignoresExtraArguments: true,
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
