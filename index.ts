/** The program of a stack: declares its site and exports what people and tools need to know. */
import { createStackFileSite } from "./components/site/packageSite";
import "./workloads/components";

const site = createStackFileSite();

export const { cluster, endpoints, operator, authorities, frameworks, workloads } = site.outputs;
