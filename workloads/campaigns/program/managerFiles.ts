/** The manager's code is part of the bundle, so that a running campaign never mixes two versions of it. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { writeText } from "../../../programs/service/files";
import init from "./campaign_manager/__init__.py";
import main from "./campaign_manager/__main__.py";
import admission from "./campaign_manager/admission.py";
import attempt from "./campaign_manager/attempt.py";
import audit from "./campaign_manager/audit.py";
import dispatcher from "./campaign_manager/dispatcher.py";
import downloads from "./campaign_manager/downloads.py";
import engine from "./campaign_manager/engine.py";
import files from "./campaign_manager/files.py";
import flow from "./campaign_manager/flow.py";
import health from "./campaign_manager/health.py";
import hostNames from "./campaign_manager/host_names.py";
import inbox from "./campaign_manager/inbox.py";
import legacy from "./campaign_manager/legacy.py";
import logs from "./campaign_manager/logs.py";
import merges from "./campaign_manager/merges.py";
import obstacles from "./campaign_manager/obstacles.py";
import openings from "./campaign_manager/openings.py";
import orders from "./campaign_manager/orders.py";
import outages from "./campaign_manager/outages.py";
import plan from "./campaign_manager/plan.py";
import progress from "./campaign_manager/progress.py";
import query from "./campaign_manager/query.py";
import record from "./campaign_manager/record.py";
import report from "./campaign_manager/report.py";
import retries from "./campaign_manager/retries.py";
import run from "./campaign_manager/run.py";
import space from "./campaign_manager/space.py";
import starts from "./campaign_manager/starts.py";
import summary from "./campaign_manager/summary.py";
import verification from "./campaign_manager/verification.py";
import { TASK_FILES } from "./stageScript";

const modules = {
    __init__: init,
    __main__: main,
    admission,
    attempt,
    audit,
    dispatcher,
    downloads,
    engine,
    files,
    flow,
    health,
    host_names: hostNames,
    inbox,
    legacy,
    logs,
    merges,
    obstacles,
    openings,
    orders,
    outages,
    plan,
    progress,
    query,
    record,
    report,
    retries,
    run,
    space,
    starts,
    summary,
    verification,
};

/** Writes the Python package `campaign_manager` into a folder. */
export function installManager(folder: string): void {
    const target = join(folder, "campaign_manager");
    mkdirSync(target, { recursive: true });
    for (const [name, text] of Object.entries(modules)) writeText(join(target, `${name}.py`), text);
    for (const [name, text] of Object.entries(TASK_FILES)) writeText(join(target, name), text);
}
