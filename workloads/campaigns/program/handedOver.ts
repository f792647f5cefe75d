/** Credentials that the campaign's user may not read. A service of root, hand_over.py, keeps copies of them for it. */
import { existsSync, readFileSync } from "node:fs";
import { sha256Of } from "../../../programs/service/files";

/** Without `.service`. Its folder in /run has the same name. */
export const handOverUnit = (project: string): string => `mesos-campaign-credentials-${project}`;

class NotHandedOver extends Error {}

/** @throws {NotHandedOver} or the error of reading the file */
export function readCredential(project: string, file: string): string {
    try {
        return readFileSync(file, "utf8");
    } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== "EACCES") throw error;
    }
    const unit = handOverUnit(project);
    const copy = `/run/${unit}/${sha256Of(file)}`;
    if (!existsSync(copy))
        throw new NotHandedOver(`permission denied, and there is no copy; see journalctl -u ${unit}`);
    return readFileSync(copy, "utf8");
}

/** A missing copy is no reason to give up, because that service may be about to start. */
export function describeAwaitedCopy(project: string, file: string): string | undefined {
    try {
        readCredential(project, file);
        return undefined;
    } catch (error) {
        return error instanceof NotHandedOver ? `waiting for ${file}: ${error.message}` : undefined;
    }
}
