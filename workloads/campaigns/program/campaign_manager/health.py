"""Tells a faulty host from faulty tasks, by where first attempts fail.

A broken host fails tasks within seconds, while the others may need hours for their first success. So a host rests as
soon as it is suspect, for longer each time, and a few tasks try it again after each rest.
"""

import logging
import time
from typing import Dict, Iterable, List, Set

from .engine import Place
from .plan import Json

# Different tasks that must fail in a row.
SUSPECT_AFTER = 5
PAUSE_AFTER = 20
MAX_REST_SEC = 3600


class Host:
    def __init__(self) -> None:
        # Since its last success.
        self.failed: Set[int] = set()
        self.unforgiven: List[int] = []
        self.first_failure = 0.0
        self.longest_failure_sec = 0.0
        self.failed_since_rest = 0
        self.succeeded_elsewhere = 0
        self.rests = 0
        self.rest_start = 0.0
        self.rest_end = 0.0


class Health:
    def __init__(self, first_rest_sec: float) -> None:
        self._first_rest_sec = first_rest_sec
        self._failing: Dict[str, Host] = {}
        self._last_success = 0.0
        self._newest_failed_start = 0.0
        self.failed_in_a_row = 0
        # Hosts that have had to rest while others work. Failures there cost no retry.
        self.blamed: Set[str] = set()

    def note_success(self, key: int, place: Place) -> None:
        self._last_success = time.time()
        self.failed_in_a_row = 0
        # A task that began before its host broke says nothing about it.
        own = self._failing.get(place.host)
        if own and (own.rests == 0 or place.began > own.first_failure):
            del self._failing[place.host]
        for host in self._failing.values():
            host.succeeded_elsewhere += key in host.failed

    def note_failure(self, key: int, place: Place, sec: float, is_first: bool) -> None:
        """A task that has failed before casts no suspicion on a host."""
        if is_first:
            self.failed_in_a_row += 1
            self._newest_failed_start = max(self._newest_failed_start, place.began)
        if not place.host or not (is_first or place.host in self.blamed):
            return
        host = self._failing.setdefault(place.host, Host())
        host.first_failure = host.first_failure or time.time()
        host.longest_failure_sec = max(host.longest_failure_sec, sec)
        host.failed.add(key)
        host.unforgiven.append(key)
        host.failed_since_rest += place.began > host.rest_end

    def _is_any_host_working(self, running: Iterable[Place]) -> bool:
        has_just_succeeded = time.time() - self._last_success < self._first_rest_sec
        return has_just_succeeded or any(place.host not in self._failing for place in running)

    def judge(self, running: List[Place]) -> List[int]:
        """Starts and ends rests. Returns the tasks whose failure is now blamed on their host."""
        now = time.time()
        for name, began in running:
            own = self._failing.get(name)
            # A task that far outlasts the failures clears its host, without waiting hours for a success.
            if own and own.first_failure < began < now - 10 * own.longest_failure_sec - self._first_rest_sec:
                del self._failing[name]
        is_any_working = self._is_any_host_working(running)
        forgiven = []
        self.blamed = set()
        for name, host in self._failing.items():
            is_to_blame = is_any_working or host.succeeded_elsewhere > 0
            # The first rest also lets workers start on other hosts, if this one has them all.
            if host.failed_since_rest >= SUSPECT_AFTER and (is_to_blame or host.rests == 0):
                rest_sec = min(MAX_REST_SEC, self._first_rest_sec * 4 ** min(host.rests, 10))
                logging.info("%s is avoided for %d s: %d tasks in a row failed there", name, rest_sec, len(host.failed))
                host.rests += 1
                host.failed_since_rest = 0
                host.rest_start, host.rest_end = now, now + rest_sec
            if not is_to_blame:
                host.rest_end = min(host.rest_end, host.rest_start + self._first_rest_sec)
            elif host.rests > 0:
                self.blamed.add(name)
                forgiven += host.unforgiven
                host.unforgiven = []
        return forgiven

    def list_resting(self) -> Set[str]:
        return {name for name, host in self._failing.items() if host.rest_end > time.time()}

    def is_hopeless(self, running: List[Place]) -> bool:
        """Whether tasks fail wherever they run."""
        if self.failed_in_a_row < PAUSE_AFTER or any(place.host not in self._failing for place in running):
            return False
        # Crashes come long before the first success. Tasks that outlive younger ones show that not all of them crash.
        if 10 * sum(place.began < self._newest_failed_start for place in running) > self.failed_in_a_row:
            return False
        # Until its rest is over, the host's other tasks may prove sound, or other hosts may get workers.
        return not self.list_resting()

    def describe_avoided(self) -> List[Json]:
        avoided = []
        for name, host in sorted(self._failing.items()):
            if host.rest_end > time.time() or (host.rests and host.succeeded_elsewhere):
                proof = f", and {host.succeeded_elsewhere} of them then succeeded elsewhere"
                reason = f"{len(host.failed)} tasks in a row failed there{proof if host.succeeded_elsewhere else ''}"
                avoided.append({"host": name, "reason": reason})
        return avoided
