/** `zookeeper.dataLogDir`. */
import { checkMoves } from "../../../site/change/placeChange";
import { listServices } from "../../../site/plan/services";
import { changed, faultsOf, cloudSections, planOf } from "./sites";

const directories = ["/a", "/b", "/c", "/d"];

test.each([{ bm1: 1 }, { bm1: 1, bm2: 2, bm3: 3 }])(
    "with %j, no change leaves a member half of its data",
    (members) => {
        const layouts = directories.flatMap((dataDir) =>
            [undefined, ...directories].flatMap((dataLogDir) =>
                listServices(planOf(changed({ zookeeper: { members, dataDir, dataLogDir } })))
                    .filter(({ host, service }) => host === "bm1" && service.kind === "zookeeper")
                    .map((server) => ({ server, used: [dataDir, dataLogDir ?? dataDir] })),
            ),
        );
        expect(layouts).toHaveLength(20);
        for (const { server, used } of layouts) {
            for (const path of used) expect(server.directories[path]).toMatchObject({ owner: "zookeeper" });
            for (const next of layouts) {
                const isCopied = "bm2" in members && !next.used.some((path) => used.includes(path));
                const expected = isCopied || used.join() === next.used.join() ? [] : ["DATA_LEFT_BEHIND"];
                const codes = checkMoves(server, next.server).map(({ code }) => code);
                expect([used, next.used, codes]).toEqual([used, next.used, expected]);
            }
        }
    },
);

test.each(["/", "/var/log/", "/var/lib/zookeeper/version-2", "/data/log"])(
    "%s is refused, with a fix that passes",
    (path) => {
        const check = (dataLogDir: unknown) =>
            faultsOf(
                changed({
                    ...cloudSections(),
                    "hosts vm": { kind: "openstack", flavor: "m", zone: "a", dataVolume: { sizeGiB: 1 } },
                    zookeeper: { members: { vm: 1 }, dataLogDir },
                }),
            );
        const faults = check(path);
        expect(faults).toMatchObject([{ code: "ZK_LOG_DIR" }]);
        expect(check(JSON.parse(faults[0]?.fix ?? ""))).toEqual([]);
    },
);
