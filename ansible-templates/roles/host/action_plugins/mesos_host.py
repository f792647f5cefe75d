"""Calls a function of the role's program on the host. Ansible's own modules would need a newer Python than EL 8 has.

The program and its arguments travel on standard input, and the files are no variables, so secrets appear in no log."""

import base64
import json
from pathlib import Path
from typing import Any, Dict, Optional

from ansible.plugins.action import ActionBase

PROGRAM = Path(__file__).resolve().parent.parent / "files" / "host.py"
# Python 3.6 takes the encoding of paths from the locale.
PYTHON = "env LC_ALL=C.UTF-8 python3 -"

Json = Dict[str, Any]


class ActionModule(ActionBase):
    def run(self, tmp: None = None, task_vars: Optional[Json] = None) -> Json:
        super().run(tmp, task_vars)
        variables = task_vars or {}
        arguments = dict(self._task.args)
        function = arguments.pop("call")
        export, service = (self._templar.template(variables[name]) for name in ("mesos_export", "mesos_service"))
        folder = Path(export, "hosts", arguments.pop("member", variables["inventory_hostname"]))
        request = json.loads((folder / f"{service}.json").read_text(encoding="utf8"))
        if function == "probe":
            return self._call("print(json.dumps({'serving': is_serving(%s)}))", request.get("health"))
        if "artifact" not in arguments:
            arguments["request"] = {**request, "contents": self._read_files(folder / "files", request["exported"])}
        if function == "find_differences":
            found = self._call("print(json.dumps(find_differences(**%s)))", arguments)
            return {**found, "changed": bool(self._task.check_mode and found.get("differences"))}
        if self._task.check_mode:
            return {"skipped": True}
        source = (arguments.get("artifact") or {}).get("source")
        if source is None or "://" in source:
            return self._call(f"report_changes({function}, **%s)", arguments)
        remote = self._make_tmp_path()
        try:
            upload = self._transfer_file(source, remote + "artifact")
            return self._call(f"report_changes({function}, upload=open({str(upload)!r}, 'rb'), **%s)", arguments)
        finally:
            self._remove_tmp_path(remote)

    def _read_files(self, folder: Path, paths: Any) -> Dict[str, str]:
        """Contents in base64, by their paths on the host. Ansible decrypts those that are encrypted."""
        contents = {}
        for path in paths:
            plain = self._loader.get_real_file(f"{folder}{path}")
            contents[path] = base64.b64encode(Path(plain).read_bytes()).decode()
            self._loader.cleanup_tmp_file(plain)
        return contents

    def _call(self, statement: str, value: Any) -> Json:
        """`statement` has `%s` in place of the value, and prints JSON."""
        call = statement % f"json.loads({json.dumps(value)!r})"
        done = self._low_level_execute_command(PYTHON, in_data=PROGRAM.read_bytes() + f"\n{call}\n".encode())
        if done["rc"] != 0:
            return {"failed": True, "msg": done["stderr"].strip() or f"Python ended with status {done['rc']}"}
        result: Json = json.loads(done["stdout_lines"][-1])
        if "error" in result:
            return {"failed": True, "msg": result["error"]}
        return {**result, "changed": bool(result.get("changes"))}
