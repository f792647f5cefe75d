/** The Pulumi.yaml of a project that runs the package's program. */
import { stringify } from "yaml";

/** The installed package, from the project's folder. */
export const PACKAGE = "node_modules/pulumi-mesos";

/**
 * The start of `bin/start.js` and the size of the young generation shorten the program's start; `Pulumi.yaml` of the package explains
 * them.
 */
export const renderProject = (name: string): string => `name: ${stringify(name, { version: "1.1" }).trim()}
description: A Mesos site as code
runtime:
  name: nodejs
  options:
    typescript: false
    nodeargs: --min-semi-space-size=16 --require ./start.js
main: ${PACKAGE}/bin/index.js
plugins:
  providers:
    - name: mesos
      path: ${PACKAGE}/bin/plugin
`;
