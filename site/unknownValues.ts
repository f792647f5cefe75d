/** Values with which a site is planned while its program does not know the real ones. */

/** The network 240.0.0.0/4 is reserved (RFC 1112), so no host has such an address. */
export const placeholderAddress = (index: number): string => `240.255.${Math.floor(index / 250)}.${(index % 250) + 1}`;

/** For a host that OpenStack has yet to give an address. Counts down, away from a program's placeholders; no two form a network. */
export const unassignedAddress = (index: number): string => placeholderAddress(63_999 - 2 * index);

/** No UUID has the version 0. */
export const placeholderId = (index: number): string => `f0ff0000-0000-0000-0000-${String(index).padStart(12, "0")}`;

const PLACEHOLDER = /(?<![\d.])240\.255\.\d+\.\d+|f0ff0000(?:-0000){3}-\d{12}/g;

export const hasPlaceholder = (text: string): boolean => text.search(PLACEHOLDER) >= 0;

export const listPlaceholders = (text: string): readonly string[] => text.match(PLACEHOLDER) ?? [];

export const hidePlaceholders = (text: string): string => text.replace(PLACEHOLDER, "[unknown]");
