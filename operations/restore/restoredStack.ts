/** The stack during a restore. If its key is lost, it gets a new one, and its secrets from the backup. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { parse, parseDocument } from "yaml";
import { shortStackName } from "../../clients/pulumiProject";
import { firstLine, UserError } from "../../common/errors";
import { asObject, type Json, type JsonObject } from "../../common/json";
import type { ProcessResult } from "../../common/process";
import { isUnknownStack } from "../../stack/engine/results";
import { SiteStack } from "../../stack/siteStack";
import {
    type EncryptedSetting,
    formatSettingPath,
    listEncryptedSettings,
    type RevealedStack,
} from "../../stack/stackKey";
import type { StateEdit } from "../../stack/stateEdit";
import type { RescueSite } from "../rescue/site";

/** Fields to drop from the stack file, until a key works: none; the key, for a new one of the same provider; the provider too. */
const KEY_ATTEMPTS = [[], ["encryptionsalt", "encryptedkey"], ["encryptionsalt", "encryptedkey", "secretsprovider"]];
const PROBE = "pulumi-mesos-key:probe";

function withoutFields(text: string, paths: readonly (readonly (string | number)[])[]): string {
    const document = parseDocument(text);
    const removed = paths.filter((path) => document.hasIn(path) && document.deleteIn(path));
    return removed.length === 0 ? text : document.toString({ lineWidth: 0 });
}

/** As a state records it (pkg/secrets of Pulumi). @returns undefined if Pulumi Cloud has the key */
function readSecretsProvider(stackFileText: string): object | undefined {
    const { encryptionsalt: salt, secretsprovider: url, encryptedkey } = asObject(parse(stackFileText) as Json);
    if (encryptedkey !== undefined) return { type: "cloud", state: { url, encryptedkey } };
    return salt === undefined ? undefined : { type: "passphrase", state: { salt } };
}

export class RestoredStack extends SiteStack {
    /** Answers since the last change, by command. */
    private readonly reads = new Map<string, ProcessResult>();
    private hasDeployed = false;

    /** @param openSecrets of the backup; undefined if it has them only with the stack's encryption */
    public constructor(
        private readonly site: RescueSite,
        private readonly openSecrets: () => Promise<RevealedStack | undefined>,
        private readonly log: (line: string) => void,
        isReadOnly: boolean,
    ) {
        super(site);
        this.isReadOnly = isReadOnly;
    }

    /** Many steps read the state, and nobody else changes it while the site is locked. */
    public override async tryCommand(...call: Parameters<SiteStack["tryCommand"]>): Promise<ProcessResult> {
        const [args] = call;
        const command = args.join(" ");
        if (!command.startsWith("stack export")) return super.tryCommand(...call).finally(() => this.forgetReads(args));
        const result = this.reads.get(command) ?? (await super.tryCommand(...call));
        if (result.code === 0 || isUnknownStack(result)) this.reads.set(command, result);
        return result;
    }

    /** Keeps the slow, decrypted export where it can: after the first `up`, runs for services change no secret, output or app. */
    private forgetReads(args: readonly string[]): void {
        const targets = args.filter((_, index) => args[index - 1] === "--target");
        const isForServices = targets.length > 0 && targets.every((target) => target.includes(":HostConfig::"));
        if (isForServices && this.hasDeployed) this.reads.delete("stack export");
        else this.reads.clear();
        this.hasDeployed ||= args[0] === "up";
    }

    private readFile(): string {
        const { file } = this.site;
        return existsSync(file) ? readFileSync(file, "utf8") : "";
    }

    private findSetting<T extends EncryptedSetting>(settings: readonly T[], secret: string): T | undefined {
        const keys = this.listKeys(secret).flatMap((key) => [key, `${this.projectName}:${key}`]);
        return settings.find((setting) => keys.includes(formatSettingPath(setting)));
    }

    /** A restore checks the secrets before it imports the state, and so before the stack has a key again. */
    public override async readConfigSecret(name: string, env = process.env): Promise<string | undefined> {
        try {
            return await this.readOnly().readConfigSecret(name, env);
        } catch (error) {
            if ((await this.exportState()) !== undefined) throw error;
            const saved = this.findSetting((await this.openSecrets())?.settings ?? [], name);
            if (saved === undefined) throw error;
            return saved.value;
        }
    }

    public override async importState(text: string, edit: StateEdit = (same) => same): Promise<void> {
        const saved = await this.openSecrets();
        if (saved === undefined)
            return super.importState(text, edit).catch((error: unknown) => {
                throw new UserError(
                    `${(error as Error).message}\n  fix: this backup needs the key that the stack had. If that is lost and the site runs, use pulumi-mesos adopt`,
                );
            });
        const original = this.readFile();
        await this.findWorkingKey(original);
        await this.encryptSettings(saved, original);
        await this.addMissingSecrets(saved, original);
        const state = JSON.parse(saved.state) as { deployment: JsonObject };
        const provider =
            readSecretsProvider(this.readFile()) ??
            this.describeService(asObject(state.deployment["secrets_providers"]));
        await this.rewriteState(
            edit(JSON.stringify({ ...state, deployment: { ...state.deployment, secrets_providers: provider } })),
        );
    }

    /** The key may only seem lost, as with a mistyped passphrase. */
    private keepOriginal(original: string): void {
        let copy = `${this.site.file}.before-restore`;
        for (; existsSync(copy); copy += "~") if (readFileSync(copy, "utf8") === original) return;
        writeFileSync(copy, original, { mode: 0o600 });
        this.log(`${this.site.file} changes: commit it. Its former text is in ${copy}`);
    }

    /** Creates the stack if it does not exist. */
    private async findWorkingKey(original: string): Promise<void> {
        const { file } = this.site;
        const texts = KEY_ATTEMPTS.map((fields) =>
            withoutFields(
                original,
                fields.map((field) => [field]),
            ),
        );
        const errors: unknown[] = [];
        // One failure of the backend or the key service must not cost the key.
        for (const text of [original, ...new Set(texts)]) {
            try {
                writeFileSync(file, text);
                await this.selectOrCreate();
                await this.setSecret(PROBE, "probe");
            } catch (error) {
                errors.push(error);
                writeFileSync(file, original);
                continue;
            }
            const probed = this.readFile();
            const isSame =
                JSON.stringify(readSecretsProvider(probed)) === JSON.stringify(readSecretsProvider(original));
            if (text !== original)
                this.log(`the stack gets a new key, because its own is not available: ${firstLine(errors[0])}`);
            if (!isSame) this.keepOriginal(original);
            writeFileSync(file, isSame ? original : withoutFields(probed, [["config", PROBE]]));
            return;
        }
        throw new UserError(
            `the state was not imported: ${firstLine(errors[0])}\n  fix: if the stack's key is lost, set PULUMI_CONFIG_PASSPHRASE to a new passphrase`,
        );
    }

    /** Replaces only what the stack cannot decrypt, so an interrupted run can be repeated. */
    private async encryptSettings({ settings }: RevealedStack, original: string): Promise<void> {
        if ((await this.tryCommand(["config", "--show-secrets", "--json"])).code === 0) return;
        // From the end, so that a removal does not shift the indexes that are still to come.
        for (const setting of listEncryptedSettings(this.readFile()).reverse()) {
            const name = formatSettingPath(setting);
            const key = setting.path.length > 1 ? ["--path", name] : [name];
            if ((await this.tryCommand(["config", "get", ...key])).code === 0) continue;
            this.keepOriginal(original);
            const saved = settings.find((one) => formatSettingPath(one) === name);
            if (saved === undefined) {
                await this.runCommand(["config", "rm", ...key]);
                this.log(
                    `warning: ${name} was set after the backup, and cannot be decrypted without the lost key: set it again`,
                );
                continue;
            }
            // The engine drops one newline at the end.
            await this.runCommand(["config", "set", "--secret", ...key], { input: `${saved.value}\n` });
            if (saved.ciphertext !== setting.ciphertext)
                this.log(`warning: ${name} was set again after the backup; it now has the backup's value`);
        }
    }

    /** `adopt` puts the site's secrets into the stack file. If that was never pushed, `up` would generate new ones. */
    private async addMissingSecrets({ settings }: RevealedStack, original: string): Promise<void> {
        const present = listEncryptedSettings(this.readFile());
        for (const { name } of this.site.plan.secrets) {
            const saved = this.findSetting(settings, name);
            if (saved === undefined || this.findSetting(present, name) !== undefined) continue;
            // Slower, but also finds a value that is not encrypted in this file.
            if ((await super.readConfigSecret(name)) !== undefined) continue;
            this.keepOriginal(original);
            await this.setSecret(formatSettingPath(saved), `${saved.value}\n`);
            this.log(`${name} was missing from the stack file; it now has the backup's value`);
        }
    }

    /** The import binds a provider of this type to the stack that it writes to, whichever it names (stack_import.go of Pulumi). */
    private describeService(saved: JsonObject): object {
        if (saved["type"] === "service") return saved;
        const url = process.env["PULUMI_BACKEND_URL"] || "https://api.pulumi.com";
        return {
            type: "service",
            state: { url, project: this.projectName, stack: shortStackName(this.site.stack) },
        };
    }
}
