/** Somebody who uses the model site's pages in a browser. */
import { Browser, type Page } from "../../../support/browser";
import { eventually } from "../steps";
import { BALANCER } from "./modelStack";
import { PAGES_DOMAIN } from "./overlay";

export class Person {
    private readonly browser = new Browser([
        `--host-resolver-rules=MAP *${PAGES_DOMAIN} ${BALANCER}`,
        "--no-proxy-server",
        // The scripts of these suites verify the same certificates.
        "--ignore-certificate-errors",
    ]);
    private page: Page | undefined;

    public constructor(private readonly name: string) {}

    /** @returns undefined while one page gives way to the next */
    private evaluate = <T>(expression: string): Promise<T | undefined> =>
        this.page?.evaluate<T>(expression).catch(() => undefined) ?? Promise.resolve(undefined);

    public read = async (): Promise<string> => (await this.evaluate<string>("document.body.innerText")) ?? "";

    /** Logs in if the issuer asks. @param page its name; empty for the front page */
    public async open(page: string, path = "/"): Promise<void> {
        const host = page === "" ? PAGES_DOMAIN : `${page}.${PAGES_DOMAIN}`;
        this.page = await this.browser.open(`https://${host}${path}`, { width: 1200 });
        await this.evaluate(`{
            const form = document.querySelector("input[name=login]")?.form;
            if (form) Object.assign(form.login, {value: "${this.name}"}), form.password.value = "any", form.submit();
        }`);
        const hasArrived = `location.host === "${host}" && document.readyState === "complete" || undefined`;
        await this.waitFor(`${this.name} is at ${host}`, () => this.evaluate(hasArrived));
    }

    public async sees(...texts: string[]): Promise<void> {
        const hasAll = (shown: string): true | undefined => texts.every((text) => shown.includes(text)) || undefined;
        await this.waitFor(`${this.name} sees ${texts.join(", ")}`, async () => hasAll(await this.read()));
    }

    /** @param selector of the link, button or field. @param text is typed into a field */
    public async use(selector: string, text?: string): Promise<void> {
        const action = text === undefined ? "setTimeout(() => found.click())" : `found.value = ${JSON.stringify(text)}`;
        const script = `{ const found = document.querySelector(${JSON.stringify(selector)}); found ? (${action}, true) : undefined }`;
        await this.waitFor(`${this.name} finds ${selector}`, () => this.evaluate(script));
    }

    /** Opens the question of an action that cannot be undone, and answers it. @param action the beginning of its form's address */
    public async confirm(action: string, reason: string): Promise<void> {
        const script = `{
            const form = document.querySelector(${JSON.stringify(`.ask form[action^='${action}']`)});
            if (form) form.parentElement.open = true, form.reason.value = ${JSON.stringify(reason)}, setTimeout(() => form.requestSubmit());
            form ? true : undefined
        }`;
        await this.waitFor(`${this.name} finds ${action}`, () => this.evaluate(script));
    }

    /** The page's script takes away what the server has not sent, and a reload would take the variable too. */
    public async seesUpdateInPlace(): Promise<void> {
        const add = "void document.querySelector('main').append((window.stranger = document.createElement('hr')))";
        const look = async (): Promise<unknown> => {
            // An expired login reloads the page.
            if (await this.evaluate("window.stranger === undefined")) await this.evaluate(add);
            return this.evaluate("window.stranger?.isConnected === false || undefined");
        };
        await this.waitFor(`${this.name}'s page updates in place`, look);
    }

    private async waitFor(what: string, probe: () => Promise<unknown>): Promise<void> {
        let shown = "";
        const look = async (): Promise<unknown> => (await probe()) ?? void (shown = await this.read());
        const explain = (): string => [shown, ...(this.page?.log ?? [])].join("\n");
        await eventually(what, look, { timeoutSec: 60, everyMs: 300 }, explain);
    }

    public leave = (): Promise<void> => this.browser.close();
}
