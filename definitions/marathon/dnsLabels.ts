/** The name of an app in DNS. */
import { createHash } from "node:crypto";

/** The longest label in DNS, characters. */
const MAX_LABEL = 63;

const hashText = (text: string): string => createHash("sha256").update(text).digest("hex").slice(0, 8);

/** A prefix with a hash: short enough for a label, and unique. */
export const shortenLabel = (label: string, source: string): string => `${label.slice(0, 54)}-${hashText(source)}`;

/** The label of an app in DNS, innermost group first: /shop/web becomes web-shop. */
export function appLabel(app: string): string {
    const label = app.split("/").filter(Boolean).reverse().join("-").replaceAll(".", "-");
    return label.length <= MAX_LABEL ? label : shortenLabel(label, app);
}
