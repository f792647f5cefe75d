"""How many tasks should wait in Work Queue.

In each of its turns, the library compares every waiting task with every worker, so a long queue takes a whole core.
But it returns only when a task ends or a second is over, so the queue must cover the places that are free until then.
"""

from typing import Callable

# These wait in any case, for places that nobody expects.
SPARE = 2
GROWTH = 4
# A turn can end before the library has tried to start a task.
QUIET_TURNS = 2


class Openings:
    def __init__(self, count_idle_workers: Callable[[], int]) -> None:
        self._count_idle_workers = count_idle_workers
        self._free = 0
        self._quiet_turns = 0

    @property
    def allowance(self) -> int:
        """For each step of the plan, because their tasks differ in size."""
        return SPARE + self._free

    def note_end(self) -> None:
        self._free += 1

    def note_turn(self, started: int, is_drained: bool, is_quiet: bool) -> None:
        """`is_drained`: all waiting tasks of some step have started. `is_quiet`: no task has ended."""
        self._free = max(0, self._free - started)
        self._quiet_turns = self._quiet_turns + 1 if is_quiet and not started else 0
        if is_drained:
            # Idle workers alone would mislead: they may be blocked, or too small.
            self._free = min(max(self._free, GROWTH * started), self._count_idle_workers())
        elif self._quiet_turns >= QUIET_TURNS:
            self._free = 0

    def limit(self, idle_workers: int) -> None:
        """Workers may have left."""
        self._free = min(self._free, idle_workers)
