"""Sends retries to other hosts.

Work Queue can block a host for all tasks, but not for one. So a retry is held back until a block costs nothing: another
host has just finished a task, or no other task waits. It then goes first, while its hosts are blocked.
"""

import time
from typing import Dict, FrozenSet, List, NamedTuple, Optional, Set

from .record import Record

# Retries that are considered at a time.
WINDOW = 200


class Retry(NamedTuple):
    failed_on: List[str]
    since: float


class Retries:
    def __init__(self, record: Record) -> None:
        self._record = record
        # In the order of their turns.
        self._held: Dict[int, Retry] = {}

    def load(self, offered: List[int]) -> bool:
        """Returns whether any retry waits."""
        keys = {*self._record.keys_in("retry", limit=WINDOW), *offered}
        self._held = {key: retry for key, retry in self._held.items() if key in keys}
        for key in sorted(keys - self._held.keys()):
            self._held[key] = Retry(self._record.task(key)["failed_on"].split(), time.time())
        return bool(self._held)

    def forget(self, key: int) -> None:
        self._held.pop(key, None)

    def hosts_to_avoid(
        self, key: int, usable: Set[str], busy: Set[str], idle_sec: float, busy_sec: float
    ) -> FrozenSet[str]:
        """Any host will do after `idle_sec` if no other host is at work, and otherwise after `busy_sec`."""
        failed_on, since = self._held[key]
        avoided = frozenset(failed_on if usable - set(failed_on) else failed_on[-1:])
        has_waited_in_vain = len(failed_on) > 1 and failed_on[-1] == failed_on[-2] and usable <= avoided
        if has_waited_in_vain or time.time() - since > (busy_sec if busy - avoided else idle_sec):
            return frozenset()
        return avoided

    def list_keys(self) -> List[int]:
        return list(self._held)

    def choose(self, avoided: Dict[int, FrozenSet[str]], free_host: Optional[str], is_queue_empty: bool) -> List[int]:
        """Returns retries that avoid the same hosts, and moves them to the end of the line."""
        fitting = [key for key, hosts in avoided.items() if free_host and free_host not in hosts]
        keys = fitting[:1]
        if is_queue_empty and avoided:
            first = (fitting or list(avoided))[0]
            keys = [key for key, hosts in avoided.items() if hosts == avoided[first]]
        for key in keys:
            self._held[key] = self._held.pop(key)
        return keys
