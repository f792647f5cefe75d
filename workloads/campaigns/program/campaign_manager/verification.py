"""Asks remote storage for uploaded results and inputs. A task does that, because only workers need to reach it."""

import itertools
from typing import Iterator, List, NamedTuple, Optional, Tuple

from . import audit
from .files import Result
from .flow import Flow

# Questions for one task.
BATCH = 200


class Question(NamedTuple):
    key: int
    url: str
    # None for an input.
    result: Optional[Result]

    @property
    def step(self) -> Tuple[object, ...]:
        """A call of a function in transfer.sh."""
        if self.result is None:
            return "_verify_input", self.url
        return "_verify_upload", self.url, self.result.size, self.result.sha256


def list_questions(flow: Flow) -> Iterator[Question]:
    for key in audit.list_done(flow) if flow.plan.uses_storage else ():
        yield from (Question(key, url, None) for url in flow.plan.list_downloads(key))
        yield from (Question(key, result.url, result) for result in flow.record.results_of(key) if result.url)


class Verification:
    def __init__(self, flow: Flow) -> None:
        self._flow = flow
        self._later = list_questions(flow)
        # For the next task. Empty when all have their answer.
        self.questions = list(itertools.islice(self._later, BATCH))

    def take_answers(self, answers: List[str]) -> None:
        """They are in the order of the questions. A task that has ended early has fewer."""
        flow = self._flow
        for (key, url, result), answer in zip(self.questions, answers):
            if result is None:
                # A finished run stays finished when its inputs are gone.
                if answer != "missing":
                    flow.downloads.compare(url, answer)
            elif answer != "whole" and flow.plan.has(key) and result in flow.record.results_of(key):
                audit.remake(flow, key, answer)
        self.questions = self.questions[len(answers) :] or list(itertools.islice(self._later, BATCH))
