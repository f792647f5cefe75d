/** For verbs that only ask the site. */
import type { HeadStart } from "../stack/headStart";

export type { HeadStart };

/** Call it before the verb's code is loaded. */
export async function withHeadStart<Options extends { readonly stack?: string; readonly cwd?: string }>(
    options: Options,
): Promise<Options & HeadStart> {
    const { startExport } = await import("../stack/headStart");
    return { ...options, ...(await startExport(options)) };
}
