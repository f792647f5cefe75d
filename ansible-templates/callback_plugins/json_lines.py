"""Prints each result as a line of JSON for the plugin. Arguments and file contents are never printed."""
import json

from ansible.plugins.callback import CallbackBase

DOCUMENTATION = """
    name: json_lines
    type: stdout
    short_description: results as JSON lines
    description: Prints host, task, status, changes and message of each result.
"""


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "stdout"
    CALLBACK_NAME = "json_lines"

    def _print_result(self, status, result):
        r = result._result
        # A loop has one result for each item.
        items = r.get("results") or [r]
        text = [item.get(key) for item in items for key in ("msg", "stderr", "module_stderr", "reason")]
        print(json.dumps({
            "host": result._host.get_name(),
            "task": result._task.get_name(),
            "status": status,
            "changed": bool(r.get("changed")),
            "changes": [change for item in items for change in item.get("changes", [])],
            "message": "\n".join(str(t) for t in text if t)[-4000:] if status in ("failed", "unreachable") else "",
        }), flush=True)

    def v2_runner_on_ok(self, result, **kwargs):
        self._print_result("ok", result)

    def v2_runner_on_failed(self, result, ignore_errors=False, **kwargs):
        self._print_result("failed", result)

    def v2_runner_on_unreachable(self, result, **kwargs):
        self._print_result("unreachable", result)
