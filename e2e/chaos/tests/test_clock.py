import subprocess
import sys
import time
import unittest

from chaos import clock

PRINT_CLOCKS = """
import sys, time
for _ in sys.stdin:
    print(time.time(), time.monotonic(), flush=True)
"""


@unittest.skipUnless(clock.IS_SUPPORTED, "needs x86-64")
class ClockTest(unittest.TestCase):
    def test_only_the_wall_clock_of_the_child_moves(self) -> None:
        command = [sys.executable, "-c", PRINT_CLOCKS]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as child:
            assert child.stdin and child.stdout
            for offset_s in (0, 30 * 86400, -7200, 0):
                clock.set_offset(child.pid, offset_s)
                wall_before, monotonic_before = time.time(), time.monotonic()
                child.stdin.write(b"\n")
                child.stdin.flush()
                wall, monotonic = map(float, child.stdout.readline().split())
                self.assertTrue(wall_before <= wall - offset_s <= time.time())
                self.assertTrue(monotonic_before <= monotonic <= time.monotonic())
