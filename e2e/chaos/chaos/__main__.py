"""The command line."""

import argparse
import os
import random
import shutil
import sys
import tempfile
from pathlib import Path

from .faults import FAULTS
from .runner import Options, Runner
from .sandbox import run_isolated
from .system import HarnessError, log

# For the time limit of a run. Every wait also has a timeout of its own.
_EPISODE_S_MAX = 300
_START_AND_CHECK_S_MAX = 1200


def main() -> int:
    parser = _parser()
    arguments = parser.parse_args()
    if unknown := set(arguments.faults) - set(FAULTS):
        parser.error(f"unknown faults {', '.join(sorted(unknown))}; --help lists the known ones")
    for name in ("headwater", "chaos-client"):
        if not (arguments.programs / name).is_file():
            parser.error(f"{arguments.programs} has no program {name}")
    if os.geteuid() != 0:
        parser.error("namespaces and loop devices need root")
    if arguments.output and arguments.output.exists():
        parser.error(f"{arguments.output} already exists")

    options = Options(
        programs=arguments.programs.resolve(),
        output=(arguments.output or Path(tempfile.mkdtemp(prefix="headwater-chaos-"))).resolve(),
        broker_count=arguments.brokers,
        seed=arguments.seed,
        seconds=arguments.seconds,
        faults=arguments.faults,
        hold_s=arguments.hold,
        records_per_s=arguments.rate,
    )
    options.data_dir.mkdir(parents=True)
    log(f"seed {options.seed}, logs in {options.output}")
    faults_s = options.seconds or len(options.faults or FAULTS) * _EPISODE_S_MAX
    try:
        status = run_isolated(lambda: _run(options), faults_s + _START_AND_CHECK_S_MAX)
    except HarnessError as error:
        parser.error(str(error))
    if status == 1:
        log(f"the logs, the disk images and the bucket remain in {options.output}")
    else:
        shutil.rmtree(options.data_dir)
    return status


def _run(options: Options) -> int:
    report = Runner(options).run()
    text = report.render()
    (options.output / "report.txt").write_text(f"{text}\n")
    print(f"\n{text}", flush=True)
    return 1 if report.violations else 0


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="e2e/chaos/run",
        description="Injects faults into a cluster under load. Exits with 1 if a check fails.",
        epilog="faults (those with -leader target the quorum's leader):\n"
        + "\n".join(f"  {name:<24}{fault.description}" for name, fault in FAULTS.items()),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    add = parser.add_argument
    add("programs", type=Path, help="directory with headwater and chaos-client")
    add("--brokers", type=int, choices=(3, 5), default=3, help="default: 3")
    add("--seconds", type=_positive, help="time for faults (default: each fault runs once)")
    add("--seed", type=int, default=random.randrange(1 << 32), help="default: random")
    add(
        "--faults",
        type=lambda text: text.split(","),
        default=[],
        help="comma-separated, in this order (default: all, in random order)",
    )
    add("--hold", type=_positive, default=12, help="seconds that most faults last (default: 12)")
    add("--rate", type=_positive, default=200, help="records per second in all (default: 200)")
    add("--output", type=Path, help="new directory for logs and data (default: a temporary one)")
    return parser


def _positive(text: str) -> int:
    if not text.isdigit() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"{text!r} is not a positive integer")
    return int(text)


if __name__ == "__main__":
    sys.exit(main())
