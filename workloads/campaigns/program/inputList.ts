/** Reads the file that a validation's `inputList` names. */
import { INPUT_FORM, isInput } from "./settings";

export interface ListFault {
    /** From 1. */
    readonly line: number;
    readonly message: string;
    readonly value: string;
}

/** Ignores empty lines and those that begin with `#`. */
export function parseInputList(text: string): { inputs: string[]; faults: ListFault[] } {
    const inputs = new Set<string>();
    const faults: ListFault[] = [];
    text.split(/\r\n?|\n/).forEach((raw, index) => {
        const input = raw.trim();
        if (input === "" || input.startsWith("#")) return;
        // A login or a query may be a secret.
        const place = { line: index + 1, value: input.replace(/\/\/[^/]*@/, "//…@").replace(/\?.*/, "?…") };
        if (!isInput(input)) faults.push({ ...place, message: `an input must be ${INPUT_FORM}` });
        else if (inputs.has(input)) faults.push({ ...place, message: "this input is listed twice" });
        inputs.add(input);
    });
    if (inputs.size === 0) faults.push({ line: 1, message: "the list has no inputs", value: "" });
    return { inputs: [...inputs], faults };
}
