import { changed, cloudSections, type Tree } from "./sites";

/** The small site with the elastic pool `burst`: up to three of vm1 to vm4, each with 2 CPUs. */
export const elasticSite = (changes: Tree = {}): Tree =>
    changed(
        changes,
        changed({
            ...cloudSections(),
            "hosts vm[1-4]": { kind: "openstack", flavor: "f", address: "10.0.0.[11-14]", zone: ["a", "b", "c"] },
            "pools burst": {
                hosts: ["vm[1-4]"],
                autoscale: { max: 3 },
                resources: { cpus: 2, memMiB: 2048, diskMiB: 4096 },
            },
            autoscaler: { host: "bm1", directory: "/srv/site" },
        }),
    );
