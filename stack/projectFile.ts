/** The Pulumi.yaml of a new project. */
import { stringify } from "yaml";

/** The installed package, from the project's folder. */
export const PACKAGE = "node_modules/pulumi-mesos";

const renderSettings = (
    name: string,
    nodeargs: string,
    main: string,
): string => `name: ${stringify(name, { version: "1.1" }).trim()}
description: A Mesos site as code
runtime:
  name: nodejs
  options:
    typescript: false
    nodeargs: --min-semi-space-size=16 ${nodeargs}
main: ${main}
plugins:
  providers:
    - name: mesos
      path: ${PACKAGE}/bin/plugin
`;

/**
 * Runs the package's program. `bin/start.js` and the size of the young generation shorten its start; `Pulumi.yaml` of the package
 * explains them.
 */
export const renderProject = (name: string): string =>
    renderSettings(name, "--require ./start.js", `${PACKAGE}/bin/index.js`);

/** Runs the user's TypeScript. Pulumi's own loader would check the types in every run, which takes longer than the run. */
export const renderProgramProject = (name: string, main: string): string =>
    renderSettings(name, `--require ./${PACKAGE}/bin/preload.js`, main);
