"""Results that must not pass: repeated ones, and those made from other inputs than their reference."""

from pathlib import Path
from typing import List

import pytest
from campaign_bed import make_settings

# isort: split
from campaign_manager.downloads import OUTDATED, Downloads
from campaign_manager.files import Result
from campaign_manager.flow import Flow
from campaign_manager.plan import Plan
from campaign_manager.record import Record
from campaign_manager.summary import is_complete

URL = "https://store.invalid/raw"
EVENTS = "event " * 9


def finish_jobs(contents: List[str], fan_in: int) -> Flow:
    flow = Flow(Record(), Plan(make_settings(len(contents), fan_in)))
    flow.add_planned_tasks()
    for key, content in enumerate(contents, 1):
        flow.finish(key, [Result(f"job-{key}", len(content), content, None, 0)])
    return flow


@pytest.mark.parametrize("fan_in", [0, 10])
@pytest.mark.parametrize(
    ("contents", "may_pass"),
    [(["7", "7", "8"], True), (["7", "7", "7"], False), ([EVENTS, "7", "7", EVENTS], False), (["7"], True)],
)
def test_only_short_results_can_be_equal_by_chance(contents: List[str], may_pass: bool, fan_in: int) -> None:
    flow = finish_jobs(contents, fan_in)
    assert (flow.record.count("queued") == 1 if fan_in else is_complete(flow)) == may_pass


def test_a_job_that_is_repeated_with_another_result_frees_the_merge() -> None:
    flow = finish_jobs([EVENTS, EVENTS], 10)
    flow.reset(1)
    flow.finish(1, [Result("job-1", 99, "other", None, 0)])
    assert (flow.find_twins(), flow.record.count("queued")) == (None, 1)


def test_an_input_that_differs_from_that_of_the_reference_outdates_both_runs(monkeypatch: pytest.MonkeyPatch) -> None:
    reference = Path.cwd()
    Downloads(None).note({URL: "a" * 64})
    for digit, is_outdated in [("a", False), ("b", True)]:
        trial = reference / digit
        trial.mkdir()
        monkeypatch.chdir(trial)
        Downloads(str(reference)).note({URL: digit * 64})
        assert [(folder / OUTDATED).exists() for folder in (reference, trial)] == [is_outdated, is_outdated]
