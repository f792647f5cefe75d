"""Calls a function of library/ on the host. Ansible's own modules would need Python 3.8 there, which EL 8 does not have.

The program and its arguments travel on standard input, so secrets reach neither the host's disk nor its process list."""
import json
from pathlib import Path

from ansible.plugins.action import ActionBase

LIBRARY = Path(__file__).resolve().parent.parent / "library"
# Each after those that it imports. They arrive as one text, so they import from the program itself.
MODULES = ["host_base", "host_packages", "host_units", "host_volume", "host_driver", "host_state", "host_install"]

PROGRAM = """import sys
sys.modules.update(dict.fromkeys(%r, sys.modules[__name__]))
%s
try:
    print(json.dumps({"changes": %s(**json.loads(%r))}))
except (OSError, KeyError, RuntimeError, tarfile.TarError) as error:
    print(json.dumps({"failed": True, "msg": str(error)}))
"""


class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None) -> dict:
        super().run(tmp, task_vars)
        arguments = dict(self._task.args)
        function = arguments.pop("call")
        source = (arguments.get("artifact") or {}).get("source")
        if source is None or "://" in source:
            return self._call(function, arguments)
        folder = self._make_tmp_path()
        try:
            upload = self._transfer_file(source, folder + "artifact")
            return self._call(function, {**arguments, "upload": upload})
        finally:
            self._remove_tmp_path(folder)

    def _call(self, function: str, arguments: dict) -> dict:
        library = "\n".join((LIBRARY / f"{name}.py").read_text() for name in MODULES)
        program = PROGRAM % (MODULES, library, function, json.dumps(arguments))
        # Python 3.6 takes the encoding of paths from the locale.
        done = self._low_level_execute_command("env LC_ALL=C.UTF-8 /usr/bin/python3 -", in_data=program.encode())
        if done["rc"] != 0:
            return {"failed": True, "msg": done["stderr"].strip() or "Python ended with status %d" % done["rc"]}
        result = json.loads(done["stdout_lines"][-1])
        return {**result, "changed": bool(result.get("changes"))}
