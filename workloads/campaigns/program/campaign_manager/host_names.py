"""The stack file's names of hosts. Workers report the names that the hosts have given themselves."""

import json
from typing import Dict, Optional, Set, Tuple


class HostNames:
    def __init__(self, file: Optional[str]) -> None:
        """`file` has the names by address, which may be a DNS name."""
        self._file = file
        self._found: Dict[Tuple[str, str], str] = {}
        # Work Queue blocks a host only by these.
        self._reported: Dict[str, Set[str]] = {}

    def _read(self) -> Dict[str, str]:
        try:
            with open(self._file or "", encoding="utf8") as text:
                return dict(json.load(text))
        except (OSError, ValueError):
            return {}

    def find(self, reported: str, address: str) -> str:
        """A host that the site does not declare keeps its own name. The file changes when the site grows."""
        if (reported, address) not in self._found:
            names = self._read()
            similar = [names[known] for known in names if known.startswith(reported + ".")]
            name = names.get(address) or names.get(reported) or (similar[0] if len(similar) == 1 else reported)
            self._found[reported, address] = name
            self._reported.setdefault(name, set()).add(reported)
        return self._found[reported, address]

    def list_reported(self, name: str) -> Set[str]:
        return self._reported.get(name, {name})
