"""A process with all that it has started.

They stay in the engine's process group, so that whoever ends the engine ends them too. psutil signals no process whose
id has gone to another one.
"""

import threading
import time
from contextlib import suppress

import psutil

# Listing the machine's processes takes time from the engine's answers, so a new child may go unseen for so long.
LIST_EVERY_SECS = 0.5


class Family:
    """Every process of this machine, with the parent that it had when it was first seen: an orphan still counts."""

    def __init__(self) -> None:
        self.known: dict[int, tuple[psutil.Process, psutil.Process | None]] = {}
        self.children: dict[psutil.Process | None, list[psutil.Process]] = {}
        self.listed = 0.0
        self.listing = threading.Lock()

    def resident_bytes(self, root: psutil.Process) -> int:
        if time.monotonic() > self.listed + LIST_EVERY_SECS and not self.listing.locked():
            self.list_anew()
        total = 0
        for process in self.tree(root):
            with suppress(psutil.Error):
                total += process.memory_info().rss
        return total

    def kill(self, root: psutil.Process) -> None:
        self.list_anew()
        for process in self.tree(root):
            with suppress(psutil.Error):
                process.kill()

    def tree(self, root: psutil.Process) -> list[psutil.Process]:
        members = [root]
        for member in members:
            members += self.children.get(member, [])
        return members

    def list_anew(self) -> None:
        with self.listing:
            present = set(psutil.pids())
            known = {pid: entry for pid, entry in self.known.items() if pid in present}
            for pid in present - known.keys():
                with suppress(psutil.Error):
                    process = psutil.Process(pid)
                    known[pid] = (process, process.parent())
            children: dict[psutil.Process | None, list[psutil.Process]] = {}
            for process, parent in known.values():
                children.setdefault(parent, []).append(process)
            self.known, self.children, self.listed = known, children, time.monotonic()


family = Family()
