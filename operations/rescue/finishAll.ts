/** Like `Promise.all`, but the first failure in the list is reported only when all work has ended, so that none goes on without the site's lock. */
export async function finishAll<const Work extends readonly unknown[]>(
    work: Work,
): Promise<{ -readonly [Index in keyof Work]: Awaited<Work[Index]> }> {
    await Promise.allSettled(work);
    return Promise.all(work);
}
