/**
 * The demand of a campaign. Its tasks have the category `campaign:SIZE:STEP`, and each needs a worker of that size.
 *
 * Work Queue's library compares each waiting task with each worker in every turn, so a campaign hands it only a few. It reports the
 * others as `tasks_left`, and their number in each step in the tags of that step's tasks.
 */
import { groupBy } from "../../../common/groupBy";
import type { Task } from "./answers";
import { isWaiting, isWithdrawn, type Queue, sizeOfCategory, type TaskGroup } from "./records";

/** Follows one campaign's manager. */
export class HeldBack {
    /** By category. */
    private readonly left = new Map<string, number>();

    /** Whether the tasks that are held back can have different sizes, which only a list of the tasks tells apart. */
    public needsList({ categories = [], left = 0 }: Queue): boolean {
        return left > 0 && new Set(categories.map(({ name }) => sizeOfCategory(name))).size > 1;
    }

    /** The count of a waiting task is current. When workers take tasks faster than the campaign adds them, the newest one has the best. */
    public update(tasks: readonly Task[]): void {
        const wanted = tasks
            .filter((task) => !isWithdrawn(task))
            .sort((a, b) => Number(isWaiting(a)) - Number(isWaiting(b)) || a.id - b.id);
        this.left.clear();
        for (const { category = "", tag = "" } of wanted)
            this.left.set(category, Number(/ left=(\d+)$/.exec(tag)?.[1] ?? 0));
    }

    /** Divides the queue's count, which is newer than the tags, among the steps. */
    public group({ categories = [], left = 0 }: Queue): TaskGroup[] {
        const sum = categories.reduce((total, { name }) => total + (this.left.get(name) ?? 0), 0);
        const shareOf = (name: string): number => (sum > 0 ? (this.left.get(name) ?? 0) / sum : 1 / categories.length);
        return [...groupBy(categories, ({ name }) => sizeOfCategory(name))].flatMap(([workerSize, steps]) => {
            const count = steps.reduce((total, step) => total + step.count + left * shareOf(step.name), 0);
            return workerSize === undefined ? [] : { size: {}, workerSize, count: Math.round(count) };
        });
    }
}
