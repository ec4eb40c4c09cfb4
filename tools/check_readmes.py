#!/usr/bin/env python3
"""check_readmes.py - each README in src/ names tests that exist, and some README names each C test file.

`script/test ROOM` runs what the README's line `Tests:` names. Prints one line for each fault and exits 1, or one line and exits 0.
"""
import sys

sys.dont_write_bytecode = True
from test_index import C_KINDS, SelectionError, files, find_files, room_tests, rooms


def main() -> int:
    faults = []
    for room in rooms():
        try:
            room_tests(room)
        except SelectionError as error:
            faults.append(str(error))
    named = {test for names in rooms().values() for name in names for test in find_files(name)}
    faults += [f"tests/{test.file}.c: no README in src/ names it; add it to the line `Tests:` of its room"
               for test in sorted(files().keys() - named) if test.kind in C_KINDS]
    print("\n".join(faults) or f"readmes: ok ({len(rooms())} READMEs)")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
