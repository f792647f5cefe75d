"""Runs aliBuild with the changes of stores.py and recipes.py.

Usage: main.py SETTINGS_FILE aliBuild build ...
"""

import json
import runpy
import sys

import recipes
import stores


def main() -> None:
    with open(sys.argv[1], encoding="utf-8") as file:
        settings = json.load(file)
    stores.install(**settings["stores"])
    recipes.install(**settings["recipes"])
    sys.argv = sys.argv[2:]
    runpy.run_path(sys.argv[0], run_name="__main__")


main()
