/** Formats a time like Metronome. @param at ms since 1970 */
export const formatTime = (at: number): string => new Date(at).toISOString().replace("Z", "+0000");
