"""A campaign's tasks and their dependencies. They are computed from their numbers, so a plan of any size is small."""

import itertools
import re
from fractions import Fraction
from typing import Any, Dict, List, NamedTuple, Optional, Tuple

Json = Dict[str, Any]

# A task's key is the index of its step times this, plus its number in the step, from 1.
STEP = 10**9


class Step(NamedTuple):
    """Tasks that do not depend on each other. A merge has several steps, and any other stage one."""

    stage: Json
    name: str
    id_format: str
    keys: range


class Input(NamedTuple):
    location: str
    name: str
    sha256: Optional[str]


def is_url(location: str) -> bool:
    return re.match(r"\w+://", location) is not None


class Plan:
    def __init__(self, settings: Json) -> None:
        """The settings are the `ManagerSettings` of managerSettings.ts."""
        self.settings = settings
        self.production: Optional[Json] = settings.get("production")
        self.assignment: Json = settings.get("assignment", {})
        self.steps: List[Step] = []
        self.tolerated_failures = 0
        self.uses_storage = "upload" in settings
        if self.production:
            count = self.production["jobs"]
            self.tolerated_failures = count * Fraction(str(self.production["maxFailedPercent"])) // 100
        else:
            with open("_inputs", encoding="utf-8") as file:
                self._inputs = file.readlines()
            count = len(self._inputs)
            self.uses_storage |= any(map(is_url, self._inputs))
        for stage in settings["stages"]:
            count = self._add_stage(stage, count)

    def _add_stage(self, stage: Json, count: int) -> int:
        for level in itertools.count(1):
            count = -(-count // stage["fanIn"])
            number = {"job": "%06d", "each": "%05d", "merge": f"{level}-%05d"}[stage["kind"]]
            first = len(self.steps) * STEP + 1
            name = f"{stage['name']}-{level}" if stage["kind"] == "merge" else stage["name"]
            self.steps.append(Step(stage, name, f"{stage['name']}-{number}", range(first, first + count)))
            if stage["kind"] != "merge" or count == 1:
                break
        return count

    def has(self, key: int) -> bool:
        return key // STEP < len(self.steps) and key in self.steps[key // STEP].keys

    def stage(self, key: int) -> Json:
        return self.steps[key // STEP].stage

    def task_id(self, key: int) -> str:
        return self.steps[key // STEP].id_format % (key % STEP)

    def result_names(self, key: int) -> List[str]:
        """That of {output} comes first."""
        return [self.task_id(key) + output["suffix"] for output in self.stage(key)["outputs"]]

    def uses_reference(self, key: int) -> bool:
        return "reference" in self.stage(key)["placeholders"]

    def is_last(self, key: int) -> bool:
        return key // STEP == len(self.steps) - 1

    def is_partial(self, key: int) -> bool:
        """Whether only the next step of its merge needs the task's result. With {reference}, later runs do too."""
        return not self.is_last(key) and self.stage(key + STEP) is self.stage(key) and not self.uses_reference(key)

    def is_job(self, key: int) -> bool:
        return self.production is not None and key < STEP

    def upload_url(self, key: int) -> Optional[str]:
        return self.settings.get("upload") if self.is_last(key) or self.is_job(key) else None

    def _share(self, key: int) -> slice:
        fan_in = self.stage(key)["fanIn"]
        return slice((key % STEP - 1) * fan_in, key % STEP * fan_in)

    def sources(self, key: int) -> range:
        """The tasks whose results this one reads."""
        return range(0) if key < STEP else self.steps[key // STEP - 1].keys[self._share(key)]

    def reader(self, key: int) -> Optional[int]:
        """The task that reads this one's results."""
        if self.is_last(key):
            return None
        following = self.steps[key // STEP + 1]
        return following.keys[(key % STEP - 1) // int(following.stage["fanIn"])]

    def declared_inputs(self, key: int, keep_names: bool) -> List[Input]:
        """Each input has a folder of its own, because their names are often the same."""
        if self.production or key >= STEP:
            return []
        share = self._share(key)
        inputs = []
        for number, line in enumerate(self._inputs[share], share.start + 1):
            location, _, sha256 = line.rstrip("\n").partition(" ")
            name = re.sub(r"[^A-Za-z0-9._+=,@:-]", "_", location.rstrip("/").rsplit("/", 1)[-1])
            inputs.append(Input(location, f"in/{number:05}" + (f"/{name}" if keep_names else ""), sha256 or None))
        return inputs

    def list_downloads(self, key: int) -> List[str]:
        """The task's remote inputs, except for a production's results, whose digests are known."""
        return [item.location for item in self.declared_inputs(key, False) if is_url(item.location) and not item.sha256]

    def stage_spans(self) -> List[Tuple[str, range]]:
        """The name of each stage, with a range that covers its keys."""
        spans = []
        for name, group in itertools.groupby(self.steps, lambda step: str(step.stage["name"])):
            steps = list(group)
            spans.append((name, range(steps[0].keys.start, steps[-1].keys.stop)))
        return spans
