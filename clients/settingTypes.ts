/** Types of the settings of Marathon and Metronome, which both read from their environment. */

export type Settings = Readonly<Record<string, string | number | boolean>>;

export interface SettingType {
    readonly allowed: string;
    readonly accepts: (value: string) => boolean;
}

export const MAX_INT = 2 ** 31 - 1;

export const matching = (pattern: RegExp, allowed: string): SettingType => ({
    allowed,
    accepts: (value) => pattern.test(value),
});

export const oneOf = (values: readonly string[], regexFlags = ""): SettingType =>
    matching(new RegExp(`^(${values.join("|")})$`, regexFlags), values.join(", "));

export const wholeNumber = (
    min: number,
    max: number,
    allowed = `a whole number from ${min} to ${max}`,
): SettingType => ({
    allowed,
    accepts: (value) => /^[+-]?\d+$/.test(value) && Number(value) >= min && Number(value) <= max,
});

export const listOf = ({ allowed, accepts }: SettingType): SettingType => ({
    allowed: `${allowed}; several are separated by commas`,
    accepts: (value) => value.split(",").every((item) => item.trim() === "" || accepts(item.trim())),
});

/** @param names separated by white space */
export const withType = (type: SettingType, names: string): [string, SettingType][] =>
    names.split(/\s+/).map((name) => [name, type]);
