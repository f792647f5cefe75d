/** Registers the workloads for a suite, as the entry points do for the programs. They are loaded only if the suite needs them. */
const { workloadTraits } = require("../site/workloads/traits");
const { workloads } = require("../site/workloads/workload");

/** The module replaces this stand-in when it is loaded. */
const loadOnDemand = (registry, path) =>
    registry.register(() => {
        require(path);
        return registry.list();
    });

loadOnDemand(workloadTraits, "../workloads/traits");
loadOnDemand(workloads, "../workloads");
