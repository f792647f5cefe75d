import { CONSENT_VARIABLE } from "../../common/consent";

/** Sets the variable as a user would. Call {@link forgetConsents} after each test. */
export function giveConsents(...consents: readonly string[]): void {
    process.env[CONSENT_VARIABLE] = consents.join();
}

export function forgetConsents(): void {
    Reflect.deleteProperty(process.env, CONSENT_VARIABLE);
}
