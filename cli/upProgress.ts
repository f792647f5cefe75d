/** The progress of an `up`: a line for each step that says something or ends, and below them one that names what is under way. */
import { stripVTControlCharacters } from "node:util";
import { nameOf } from "../clients/pulumiUrn";
import { formatNames } from "../common/wording";
import { wrapLines, wrapText } from "../common/wrapping";
import type { RunView } from "../stack/deploy/display";
import { says, unwrapError } from "../stack/engine/formats";
import { type Diagnostic, type EngineEvent, removeFormatting, type StepMetadata } from "../stack/preview/events";
import { CLEAR_LINE } from "./progressLine";

const OUTCOMES: Readonly<Record<string, string>> = {
    create: "created",
    update: "updated",
    delete: "deleted",
    import: "imported",
    "create-replacement": "replaced",
    "delete-replaced": "old one deleted",
};

/** The engine counts a component as created before any of its parts is. */
const isResource = ({ type, old, new: next }: StepMetadata): boolean =>
    (next ?? old)?.custom === true && !type.startsWith("pulumi:");

export const readMessage = ({ message }: Pick<Diagnostic, "message">): string =>
    removeFormatting(stripVTControlCharacters(message));

export class UpProgress implements RunView {
    public isCancelled = false;
    private readonly startMs = Date.now();
    private readonly underWay = new Set<string>();
    private readonly errors: string[] = [];
    private count = 0;
    private statusLine = "";

    /** @param kind of a preview, only the last line is shown */
    public constructor(private readonly kind: "preview" | "update") {
        process.once("SIGINT", this.explainCancellation);
    }

    private readonly explainCancellation = (): void => {
        this.isCancelled = true;
        this.print(
            "Cancelling: changes under way will finish, but up stops waiting now. A second Ctrl-C would leave those changes unrecorded.",
        );
    };

    /** A line that fills the last column may wrap. */
    private get columns(): number {
        return (process.stdout.columns || 80) - 1;
    }

    private get clock(): string {
        const sec = Math.floor((Date.now() - this.startMs) / 1000);
        return `${String(Math.floor(sec / 60)).padStart(2)}:${String(sec % 60).padStart(2, "0")}  `;
    }

    private print(text: string): void {
        const { clock, columns } = this;
        const lines = text
            .split("\n")
            .flatMap((line, index) => wrapText(line, columns, index === 0 ? clock : " ".repeat(clock.length)));
        process.stdout.write(`${CLEAR_LINE}${lines.join("\n")}\n`);
        this.statusLine = "";
    }

    private showDiagnostic(diagnostic: Diagnostic): void {
        const { urn = "", severity } = diagnostic;
        const message = severity === "debug" ? "" : unwrapError(readMessage(diagnostic));
        if (message === "" || says(message, "updateFailed")) return;
        const name = urn === "" || urn.includes("::pulumi:pulumi:Stack::") ? "" : nameOf(urn);
        // The plugin's messages begin with the host or the app, which the name has already.
        const [lead = "", subject = "\n"] = /^\/?(\S+): /.exec(message) ?? [];
        const text =
            name === "" ? message : `${name}: ${name.endsWith(subject) ? message.slice(lead.length) : message}`;
        if (severity === "error") this.errors.push(text);
        else this.print(severity === "warning" ? `warning: ${text}` : text);
    }

    private take({
        resourcePreEvent,
        resOutputsEvent,
        resOpFailedEvent,
        diagnosticEvent,
        policyEvent,
    }: EngineEvent): void {
        const isUpdate = this.kind === "update";
        if (isUpdate && diagnosticEvent !== undefined) this.showDiagnostic(diagnosticEvent);
        if (isUpdate && policyEvent !== undefined)
            this.print(`policy ${policyEvent.policyName}: ${readMessage(policyEvent)}`);
        const step = (resourcePreEvent ?? resOutputsEvent ?? resOpFailedEvent)?.metadata;
        if (step === undefined || !isResource(step)) return;
        if (resourcePreEvent !== undefined) {
            this.underWay.add(step.urn);
            return;
        }
        this.underWay.delete(step.urn);
        this.count += 1;
        const outcome = resOpFailedEvent === undefined ? OUTCOMES[step.op] : "did not finish";
        if (isUpdate && outcome !== undefined) this.print(`${nameOf(step.urn)}: ${outcome}`);
    }

    public update(events: readonly EngineEvent[]): void {
        for (const event of events) this.take(event);
        const names = this.underWay.size === 0 ? "" : `; now ${formatNames(Array.from(this.underWay, nameOf))}`;
        const line = `${this.clock}${this.kind}: ${this.count} done${names}`.slice(0, this.columns);
        if (line !== this.statusLine) process.stdout.write(`${CLEAR_LINE}${line}`);
        this.statusLine = line;
    }

    /** Errors come last, where they stay on the screen. */
    public close(): void {
        process.off("SIGINT", this.explainCancellation);
        process.stdout.write(CLEAR_LINE + this.errors.map((text) => wrapLines(`\nerror: ${text}\n`)).join(""));
    }
}
