"""What an attempt has noted about itself: the lines that `_note` in task.sh writes."""

from typing import List, Optional

from .files import is_plain_file

MAX_BYTES = 2**20


class Report:
    def __init__(self, path: str) -> None:
        self._lines: List[List[str]] = []
        if is_plain_file(path):
            with open(path, "rb") as file:
                self._lines = [line.split() for line in file.read(MAX_BYTES).decode(errors="replace").splitlines()]

    def has(self, word: str) -> bool:
        return [word] in self._lines

    def list_values(self, word: str) -> List[str]:
        return [line[1] for line in self._lines if len(line) > 1 and line[0] == word]

    def find_largest(self, word: str) -> Optional[int]:
        # SQLite's integers have 64 bits.
        numbers = [int(value) for value in self.list_values(word) if value.isdecimal() and len(value) < 18]
        return max(numbers, default=None)
