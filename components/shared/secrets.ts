import * as pulumi from "@pulumi/pulumi";
import { formatCommand } from "../../common/commandText";
import { GeneratedSecret, type GeneratedSecretArgs } from "../../provider/sdk";
import { CHOICES } from "../../site/deployed/choices";
import { DEPARTURES, type Departures } from "../../site/deployed/departures";
import { FORMER_SERVICES, type FormerService } from "../../site/deployed/formerServices";
import type { LeavingServer } from "../../site/deployed/leaving";
import { SECRETS_TYPE, SITE_RECORD } from "../../site/deployed/record";
import { fillSecrets, secretsIn, valuesIn } from "../../site/plan/secrets";
import type { ManagedFile, SecretPlan } from "../../site/plan/types";
import { hasPlaceholder } from "../../site/unknownValues";
import { scopedName } from "./scope";

const unknownText = pulumi.unknown as unknown as string;

/** Replaces the marks of secrets and other values in a text. Returns a plain string if there are none. */
export function fillMarks(text: string, readValue: (name: string) => pulumi.Output<string>): pulumi.Input<string> {
    const names = [...secretsIn(text), ...valuesIn(text)];
    if (names.length === 0) return text;
    return pulumi.output(Object.fromEntries(names.map((name) => [name, readValue(name)]))).apply((values) => {
        // With `--target`, the resources that create the values may not exist yet. Nothing that needs the text is created then.
        const isIncomplete = Object.values<unknown>(values).includes(undefined);
        if (isIncomplete) return unknownText;
        const filled = fillSecrets(text, values);
        // A secret that is derived from an unknown address hides the placeholder.
        return hasPlaceholder(text) && !hasPlaceholder(filled) ? unknownText : filled;
    });
}

/**
 * All secrets of a site. They are generated once and kept in the state, encrypted. Secrets in the stack's configuration
 * (`pulumi config set --secret NAME`) are used instead of generated ones: for existing servers, or to rebuild a site.
 */
export class SiteSecrets extends pulumi.ComponentResource {
    private readonly values = new Map<string, pulumi.Output<string>>();
    private readonly formerValues = new Map<string, pulumi.Output<string | undefined>>();
    /** The agents of a pool share most of their files. One Output for each file, not for each host, saves time and memory. */
    private readonly contents = new WeakMap<ManagedFile, pulumi.Output<string>>();

    /**
     * @param name name of the resource
     * @param plans the secrets that the site needs
     * @param readGiven reads a secret from the stack's configuration; undefined if it has none
     * @param created values from other resources, such as certificates, by the names in their marks. @default - none
     * @param leaving by the name of a secret, the servers that have it and are being removed. @default - none
     * @param opts options of the resource
     * @param record makes the site's record, which is kept here because every site has this component
     * @param choices recorded for the same reason. @default - they are unknown
     * @param formerServices recorded for the same reason. @default - none
     * @param departures recorded for the same reason. @default - none
     */
    public constructor(
        name: string,
        plans: readonly SecretPlan[],
        readGiven: (secret: string) => pulumi.Output<string> | undefined,
        created: ReadonlyMap<string, pulumi.Output<string>> = new Map(),
        leaving: ReadonlyMap<string, readonly LeavingServer[]> = new Map(),
        opts?: pulumi.ComponentResourceOptions,
        record?: (secrets: SiteSecrets) => object,
        choices?: readonly string[],
        formerServices?: Promise<readonly FormerService[] | undefined>,
        departures?: Departures,
    ) {
        super(SECRETS_TYPE, name, {}, opts);
        const notRenewable: string[] = [];
        for (const { name: secret, given: isAlwaysGiven, isOptional, ...args } of plans) {
            const given = readGiven(secret) ?? (isOptional === true ? pulumi.secret("") : undefined);
            this.values.set(secret, given ?? this.generate(secret, { ...args, leaving: leaving.get(secret) }));
            const hasGeneration = args.generation !== undefined || args.ownGeneration !== undefined;
            if (given !== undefined && hasGeneration && isAlwaysGiven !== true) notRenewable.push(secret);
        }
        if (notRenewable.length > 0) {
            void pulumi.log.warn(
                `${notRenewable.join(", ")}: set in the stack's configuration, so a new generation does not change the value\n  fix: ${formatCommand("config rm")} NAME to generate it, or set another value`,
            );
        }
        for (const [mark, value] of created) this.values.set(mark, value);
        this.registerOutputs({
            [SITE_RECORD]: record?.(this),
            [CHOICES]: choices,
            [FORMER_SERVICES]: formerServices,
            [DEPARTURES]: departures,
        });
    }

    private generate(name: string, args: GeneratedSecretArgs): pulumi.Output<string> {
        const { value, former } = new GeneratedSecret(scopedName(this, name), args, { parent: this });
        const { leaving } = args;
        if (leaving === undefined) return value;
        const formerValue = former.apply((previous) =>
            leaving.some(({ host }) => previous?.hosts.includes(host)) ? previous?.value : undefined,
        );
        this.formerValues.set(name, formerValue);
        return value;
    }

    /** The value before the secret was renewed to lock out a server that this run removes. */
    public formerValue(name: string | undefined): pulumi.Output<string | undefined> | undefined {
        return this.formerValues.get(name ?? "");
    }

    /**
     * The value of a secret, or of another value that the constructor received.
     *
     * @throws {Error} if the plan does not list it, which is a bug in the planner
     */
    public value(name: string): pulumi.Output<string> {
        const value = this.values.get(name);
        if (value === undefined) throw new Error(`the plan has no secret ${name}`);
        return value;
    }

    /** For a value from a resource that itself needs secrets. */
    public addValue(name: string, value: pulumi.Output<string>): void {
        this.values.set(name, value);
    }

    /** False for secrets that only the site's apps and jobs use: they are in the stack's configuration. */
    public has(name: string): boolean {
        return this.values.has(name);
    }

    /** Replaces the marks in a text. */
    public fillText(text: string): pulumi.Input<string> {
        return fillMarks(text, (name) => this.value(name));
    }

    /** The content of a file without marks, as a Pulumi secret if it contains one. */
    public fileContent(file: ManagedFile): pulumi.Input<string> {
        const { content, secrets, values = [] } = file;
        if (secrets.length + values.length === 0) return content;
        const cached = this.contents.get(file);
        if (cached !== undefined) return cached;
        const text = pulumi.output(this.fillText(content));
        const output = secrets.length === 0 ? text : pulumi.secret(text);
        this.contents.set(file, output);
        return output;
    }
}
