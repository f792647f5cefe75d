"""What the manager hands to Work Queue, and what it records of every start."""

import os
import random
from collections import Counter
from pathlib import Path
from typing import Any, Dict, List, Optional

import pytest
from campaign_bed import MIB, Bed, make_settings
from fake_clock import Clock
from fake_work_queue import READY, RUNNING, Work

JOB = "job-000001"
EVICTION = {"reason": "it was evicted", "cause": "eviction"}
STORE = "https://store.invalid/run"


@pytest.fixture
def bed(clock: Clock, monkeypatch: pytest.MonkeyPatch) -> Bed:
    return Bed(clock, monkeypatch)


def list_ends(bed: Bed, task: str = JOB) -> List[Any]:
    return [start.get("end") for start in bed.read_history()[task]]


class TestQueue:
    def test_many_workers_fill_in_seconds_and_then_few_tasks_wait(self, bed: Bed) -> None:
        bed.pool.behave = lambda *_: Work(sec=900)
        bed.start(make_settings(5000))
        bed.pool.add("a", 200)
        assert bed.until(lambda: len(bed.pool.begun) == 200) <= 6
        bed.wait(5)
        waiting = bed.pool.list_tasks(READY)
        assert 0 < len(waiting) <= 6
        assert bed.pool.left == 4800 - len(waiting)
        assert {task.given["tag"].split()[1] for task in waiting} == {f"left={bed.pool.left}"}

    def test_workers_that_finish_together_all_get_their_next_job_at_once(self, bed: Bed) -> None:
        end = bed.clock.now + 60
        bed.pool.behave = lambda *_: Work(sec=end - bed.clock.now if bed.clock.now < end else 900)
        bed.start(make_settings(200))
        bed.pool.add("a", 40)
        bed.until(lambda: len(bed.pool.begun) == 80)
        assert bed.clock.now - end <= 1.1

    def test_jobs_start_in_their_order_and_chunk_limits_them(self, bed: Bed) -> None:
        bed.start(make_settings(9, window=3))
        bed.pool.add("a", 8)
        bed.wait(5)
        assert (len(bed.pool.list_tasks(RUNNING)), bed.pool.list_tasks(READY), bed.pool.left) == (3, [], 0)
        bed.finish()
        assert [task for task, _ in bed.pool.begun] == [f"job-00000{number}" for number in range(1, 10)]

    def test_a_paused_campaign_asks_for_no_workers(self, bed: Bed) -> None:
        bed.start(make_settings(50))
        bed.pool.add("a")
        bed.wait(2)
        bed.run.act("pause", None)
        bed.wait(2)
        assert (bed.pool.left, bed.pool.list_tasks(READY)) == (0, [])


class TestRetries:
    def test_a_host_that_only_a_retry_could_use_is_blocked_until_the_retry_gives_in(self, bed: Bed) -> None:
        bed.pool.behave = lambda *_: Work(status=int(len(bed.pool.begun) == 0))
        bed.start(make_settings(1))
        bed.pool.add("a")
        bed.wait(20)
        assert "a" in bed.pool.blocked
        assert bed.until(lambda: len(bed.pool.begun) == 2) == pytest.approx(46, abs=3)
        assert bed.finish()["passed"]

    def test_retries_that_avoid_different_hosts_swap_them(self, bed: Bed) -> None:
        bed.pool.behave = lambda *_: Work(status=int(len(bed.pool.begun) < 2))
        bed.start(make_settings(2))
        bed.pool.add("a")
        bed.pool.add("b")
        assert bed.finish()["wallSec"] < 40
        assert len(set(bed.pool.begun)) == len(bed.pool.begun) == 4

    def test_a_retry_does_not_wait_for_the_end_of_the_queue_nor_hold_it_up(self, bed: Bed) -> None:
        bed.pool.behave = lambda *_: Work(sec=bed.pool.random.uniform(8, 12), status=int(len(bed.pool.begun) == 0))
        bed.start(make_settings(60))
        bed.pool.add("a", 3)
        bed.pool.add("b")
        assert bed.finish()["wallSec"] < 61 * 10 / 4 + 15
        assert bed.pool.begun.index((JOB, "b")) < 12


class TestStarts:
    def test_each_start_has_its_host_its_end_and_its_peaks(self, bed: Bed) -> None:
        bed.pool.behave = lambda *_: Work(sec=100, notes="memKiB 1024\nmemKiB 4096\ndiskKiB 1025")
        bed.start(make_settings(1))
        bed.pool.add("a")
        bed.wait(20)
        bed.pool.lose(bed.pool.workers[0])
        self.lose_workers(bed, 1, EVICTION)
        bed.pool.add("c")
        bed.wait(20)
        bed.start(make_settings(1))
        bed.finish()
        history = bed.read_history()[JOB]
        assert [(start["host"], start["end"]) for start in history] == [
            ("a", "its worker was lost"),
            ("a", "its worker ended: it was evicted"),
            ("c", "the campaign's manager stopped"),
            ("c", "done"),
        ]
        assert (history[0]["peakMemMiB"], history[0]["peakDiskMiB"], round(history[0]["sec"])) == (4, 2, 20)
        assert bed.report()["stages"][0]["peakMemMiB"] == 4
        os.unlink("_record.sqlite")
        bed.start(make_settings(1))
        assert bed.read_history()[JOB] == history

    def lose_workers(self, bed: Bed, count: int, end: Optional[Dict[str, str]] = None) -> None:
        """`end`: what the framework says. Without it, somebody else has started the workers."""
        for _ in range(count):
            bed.pool.add("a", is_of_framework=end is not None)
            bed.wait(3)
            worker = bed.pool.workers[0]
            bed.pool.lose(worker)
            bed.wait(2)
            bed.run.explain_losses([{"id": worker.id, **end}] if end else [])

    @pytest.mark.parametrize("limit, cause", [("memory", "out of memory"), ("disk", "out of disk space")])
    def test_a_job_fails_when_mesos_ends_its_worker_for_a_limit(self, bed: Bed, limit: str, cause: str) -> None:
        bed.start(make_settings(1, retries=0))
        self.lose_workers(bed, 1, {"reason": "Mesos ended it", "cause": limit})
        assert not bed.finish()["passed"]
        assert (list_ends(bed), bed.report()["failures"][0]["cause"]) == ([cause], cause)

    @pytest.mark.parametrize("is_cancelled", [False, True])
    def test_a_job_is_not_blamed_for_its_neighbour_and_waits_only_briefly(self, bed: Bed, is_cancelled: bool) -> None:
        bed.start(make_settings(1, retries=0))
        self.lose_workers(bed, 1, {"id": "the neighbour", "reason": "Mesos ended it", "cause": "memory"})
        assert bed.report()["hasUnexplainedLosses"]
        for action in ["cancel", "resume"] if is_cancelled else []:
            bed.run.act(action, None)
        bed.pool.add("b")
        assert bed.until(lambda: len(bed.pool.begun) == 2) <= 22
        assert bed.finish()["passed"]
        assert list_ends(bed) == ["its worker was lost", "done"]

    def test_a_job_that_ends_its_workers_is_named_early_and_fails_in_the_end(self, bed: Bed) -> None:
        bed.start(make_settings(1, retries=0))
        self.lose_workers(bed, 3)
        assert bed.report()["looping"] == {"task": JOB, "count": 3, "reason": ""}
        self.lose_workers(bed, 22)
        assert bed.report()["failures"][0]["cause"] == "it lost its worker 25 times"

    def test_evictions_are_counted_but_never_fail_a_job(self, bed: Bed) -> None:
        bed.start(make_settings(1, retries=0))
        self.lose_workers(bed, 30, EVICTION)
        report = bed.report()
        assert (report["losses"][0]["count"], report["failures"], "looping" in report) == (30, [], False)

    def test_a_worker_that_is_leaving_starts_nothing(self, bed: Bed) -> None:
        bed.start(make_settings(1))
        bed.pool.add("a")
        bed.pool.workers[0].is_leaving = True
        bed.wait(5)
        bed.pool.add("b")
        bed.finish()
        assert list_ends(bed) == ["done"]


class TestSpace:
    def test_only_jobs_whose_results_fit_start_and_the_rest_follow_when_there_is_room(self, bed: Bed) -> None:
        bed.pool.behave = lambda *_: Work(size=MIB)
        bed.disk_bytes = int(4.5 * MIB)
        bed.start(make_settings(10))
        bed.pool.add("a")
        bed.wait(12)
        assert bed.report()["shortfall"] == {"neededBytes": 9 * MIB, "freeBytes": 3.5 * MIB}
        bed.pool.add("b", 9)
        bed.wait(100)
        assert (len(bed.pool.begun), bed.pool.left) == (4, 0)
        assert bed.report()["lackOfRoom"] == {"freeBytes": MIB / 2, "resultBytes": MIB}
        bed.disk_bytes = 10 * MIB
        assert (bed.finish()["passed"], len(bed.pool.begun)) == (True, 10)

    def test_the_forecast_includes_the_merge(self, bed: Bed) -> None:
        bed.pool.behave = lambda *_: Work(size=MIB)
        bed.disk_bytes = 12 * MIB
        bed.start(make_settings(9, fan_in=3))
        bed.pool.add("a")
        bed.wait(12)
        assert bed.report()["shortfall"]["neededBytes"] == (8 + 9 + 9) * MIB

    def test_a_merge_asks_for_the_disk_that_its_inputs_need_or_says_that_no_agent_has_it(self, bed: Bed) -> None:
        bed.pool.behave = lambda *_: Work(size=4 * MIB)
        bed.start(make_settings(5, fan_in=5, workerDiskMiB=15))
        bed.pool.add("a", 5, disk_mib=15)
        bed.wait(20)
        assert bed.report()["oversized"] == {"task": "merge-1-00001", "neededMiB": 21, "workerMiB": 15}
        bed.run.reconfigure(make_settings(5, fan_in=5, workerDiskMiB=100))
        bed.pool.add("b", disk_mib=100)
        bed.wait(5)
        assert [task.given["category"] for task in bed.pool.list_tasks(RUNNING)] == ["campaign:1c-1m-80d-0g:merge-1"]

    def test_results_that_a_task_had_to_drop_hold_it_back(self, bed: Bed) -> None:
        bed.pool.behave = lambda *_: Work(size=0, notes=f"droppedBytes {2 * MIB}")
        bed.disk_bytes = MIB
        bed.start(make_settings(3, retries=0))
        bed.pool.add("a")
        bed.wait(100)
        assert (len(bed.pool.begun), bed.report()["tasks"]["failed"]) == (1, 0)

    def test_a_job_that_waits_for_room_is_not_ended_by_its_time_limit(self, bed: Bed) -> None:
        bed.pool.behave = lambda task, _: Work(sec=100, notes="waitsForRoom" if task == JOB else "")
        settings = make_settings(2, retries=0)
        settings["stages"][0]["timeLimitSec"] = 20
        bed.start(settings)
        bed.pool.add("a", 2)
        assert [failure["task"] for failure in bed.finish()["failures"]] == ["job-000002"]


class TestStorage:
    def test_a_production_waits_out_an_outage_and_computes_no_job_twice(self, bed: Bed) -> None:
        end, computed = bed.clock.now + 1800, Counter()  # type: float, Counter[str]

        def behave(task: str, _: str) -> Work:
            is_upload, is_down = os.path.exists(f"_unsent/{task}.out"), bed.clock.now < end
            computed[task] += not is_upload
            if is_upload:
                return Work(1, 69, "outage", "the upload failed: 503") if is_down else Work(1)
            return Work(notes="outage\nunsent" if is_down else "", log="the upload failed: 503")

        bed.pool.behave = behave
        bed.start(make_settings(40, retries=0, upload=STORE))
        bed.pool.add("a", 4)
        bed.wait(1700)
        assert "503" in bed.report()["outage"]
        assert len(bed.pool.begun) < 250
        assert (bed.finish()["passed"], set(computed.values())) == (True, {1})
        assert "outage" not in bed.report()

    def test_a_file_that_stays_out_of_reach_while_others_arrive_fails_its_task(self, bed: Bed) -> None:
        bed.pool.behave = lambda task, _: Work(1, 7, "outage") if task == JOB else Work()
        bed.start(make_settings(30, retries=0, upload=STORE))
        bed.pool.add("a", 2)
        assert [failure["task"] for failure in bed.finish()["failures"]] == [JOB]

    @pytest.mark.parametrize("event", ["lost worker", "killed manager", "restarted task"])
    @pytest.mark.parametrize("is_uploading", [False, True])
    def test_an_upload_that_may_still_go_on_is_left_alone(self, bed: Bed, event: str, is_uploading: bool) -> None:
        bed.pool.behave = lambda *_: Work(early_file="_uploading" if is_uploading else "")
        bed.start(make_settings(1, upload=STORE))
        bed.pool.add("a", 2)
        bed.wait(2)
        if event == "lost worker":
            bed.pool.lose(bed.pool.workers[0])
        elif event == "killed manager":
            bed.start(make_settings(1, upload=STORE))
        else:
            bed.run.act("retry", JOB)
        (result,) = bed.finish()["results"]
        assert [result["url"]] == bed.pool.upload_urls
        assert (result["url"] == f"{STORE}/{JOB}.out") != is_uploading


@pytest.mark.parametrize("seed", range(int(os.environ.get("PULUMI_MESOS_RUNS", "6").replace("all", "300"))))
def test_whatever_happens_the_record_has_each_start_and_the_merge_each_job(bed: Bed, seed: int) -> None:
    draw = random.Random(f"{os.environ.get('PULUMI_MESOS_SEED')} {seed}")
    pool, jobs = bed.pool, draw.randint(1, 20)
    pool.behave = lambda *_: Work(sec=draw.uniform(0.1, 9), status=int(draw.random() < 0.1))
    bed.start(make_settings(jobs, fan_in=3, retries=20))
    for host in "abc":
        pool.add(host, draw.randint(1, 3), is_of_framework=True)
    for _ in range(12):
        bed.wait(draw.uniform(0, 8))
        event, worker = draw.randrange(5), draw.choice(pool.workers)
        if event == 0:
            bed.run.tick()
            bed.start(make_settings(jobs, fan_in=3, retries=20))
        elif event == 1:
            jobs = draw.randint(1, 20)
            bed.run.reconfigure(make_settings(jobs, fan_in=3, retries=20))
        elif event == 2:
            bed.run.act("retry", f"job-{draw.randint(1, jobs):06}")
        else:
            pool.lose(worker)
            pool.add(worker.host, is_of_framework=True)
            bed.wait(draw.uniform(0, 2))
            bed.run.explain_losses([{"id": worker.id, **EVICTION}] if event == 3 else [])
    summary = bed.finish()
    assert (summary["passed"], len(summary["results"])) == (True, jobs)
    merges = sorted(path.name for path in Path("results").glob("merge*"))
    assert merges == [os.path.basename(summary["merged"][0]["path"]), "merged.out"]
    assert Path("results/merged.out").read_text() == merges[0][: -len(".out")]
    recorded = bed.run._record.sql("SELECT task, host FROM starts WHERE task < 1000")
    assert sorted((f"job-{key:06}", host) for key, host in recorded) == sorted(
        start for start in pool.begun if start[0].startswith("job")
    )
    assert os.listdir("_incoming") == []
