/** Removes the rounding errors of sums, and of the numbers in Mesos' own JSON; Mesos counts thousandths. */
export const roundAmount = (amount: number): number => Math.round(amount * 1000) / 1000;
