/** The model site on the lab, with the servers around it that run on this machine. */
import { statfsSync } from "node:fs";
import { PullForge } from "../../../fakes/pullForge";
import { Issuer } from "../../../support/issuer";
import { reservePort } from "../../../support/ports";
import { type S3, startS3 } from "../../../support/s3";
import { LAB } from "../places";
import { declareModel, mesos } from "./modelStack";
import { GATEWAY, MODEL_HOSTS, PAGES_DOMAIN, SPARE_HOSTS } from "./overlay";
import { Person } from "./person";
import {
    createHosts,
    createKeys,
    hasOwnKernel,
    offerDownloads,
    read,
    removeSurroundings,
    scratch,
    startServers,
} from "./surroundings";

const FREE_GIB = 15;
const GROUPS = {
    rita: ["alice-members"],
    ada: ["alice-production", "alice-releases"],
    ben: ["alice-production"],
    otto: ["cms-members"],
};

const listDataHosts = (hosts: Readonly<Record<keyof typeof SPARE_HOSTS, string>>): string[] => [
    hosts.alibuild,
    hosts.alirelval,
    hosts.alimetal,
];

export class Model {
    public readonly forge = new PullForge();
    public s3!: S3;
    public issuer!: Issuer;
    public clientSecret = "the-first-secret-of-the-client";

    /** Those of the stack's configuration. */
    public get secrets(): Record<string, string> {
        return {
            "forge-token": this.forge.token,
            // The lab's store has one key.
            ...Object.fromEntries(
                ["", ...[MODEL_HOSTS, SPARE_HOSTS].flatMap(listDataHosts).map((host) => `-${host}`)].flatMap(
                    (suffix) => [
                        [`backup-s3-access-key${suffix}`, this.s3.accessKey],
                        [`backup-s3-secret-key${suffix}`, this.s3.secretKey],
                    ],
                ),
            ),
            "login-client-secret": this.clientSecret,
            "robot-certificate": read(scratch("robot.pem")),
            "robot-key": read(scratch("robot.key")),
        };
    }

    public async declare(): Promise<void> {
        removeSurroundings();
        const { bavail, bsize } = statfsSync(LAB);
        if (bavail * bsize < FREE_GIB * 2 ** 30)
            throw new Error(`this suite needs ${FREE_GIB} GiB of free space in ${LAB}`);
        await createHosts();
        this.s3 = await startS3("alice-backups", GATEWAY);
        const client = {
            id: "alice-mesos",
            secret: this.clientSecret,
            callback: `https://${PAGES_DOMAIN}/oauth2/callback`,
        };
        this.issuer = await Issuer.create(scratch("issuer.json"), `https://${GATEWAY}:${await reservePort()}`, client);
        this.issuer.setGroups(GROUPS);
        await this.issuer.start();
        const around = {
            ...(await offerDownloads()),
            forgeUrl: await this.forge.start(GATEWAY),
            s3Url: this.s3.endpoint,
            issuer: this.issuer,
            recipient: await createKeys(),
            hasOwnKernel,
        };
        await Promise.all([startServers(around), declareModel(around, this.secrets)]);
    }

    public async deploy(): Promise<void> {
        expect(await mesos("check --json")).not.toMatch(/PLACEHOLDER|PREREQUISITE/);
        expect(await mesos("up --yes --skip-preview --suppress-outputs")).not.toMatch(
            /the host has no|no such property|PRIVATE KEY/,
        );
    }

    /** In a browser of their own. */
    public async as(name: keyof typeof GROUPS, visit: (person: Person) => Promise<void>): Promise<void> {
        const person = new Person(name);
        await visit(person).finally(() => person.leave());
    }

    /** Also after a failed {@link declare}. */
    public async remove(): Promise<void> {
        this.forge.stop();
        await Promise.all([(this.s3 as S3 | undefined)?.stop(), (this.issuer as Issuer | undefined)?.stop()]);
        removeSurroundings();
    }
}
