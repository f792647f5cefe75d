export function largeSite(agents: number): string;
