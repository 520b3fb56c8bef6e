"""Builds the programs in perf/rival, and gives every JVM the same options and warm-up."""

import hashlib
import shutil
import time
from collections.abc import Callable, Sequence
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory
from xml.etree import ElementTree

from scripts.rig.programs import Command

from .bench import ROOT, TARGET, install
from .processes import cpu_ns_by_thread, progress, require, run, warn

SOURCES = ROOT / "perf/rival"
BUILT = TARGET / "rival"
DICTIONARY = ROOT / "docs/fix/portcullis-orders.xml"
QUICKFIX_HEADER = Path("/usr/include/quickfix/Application.h")
JAVA_PACKAGES = "default-jdk-headless maven"

JVM_OPTIONS = [
    # Aeron, Artio and exchange-core use internals that Java hides since version 16.
    *(
        f"--add-opens=java.base/{package}=ALL-UNNAMED"
        for package in "java.lang java.lang.reflect java.nio java.util java.util.zip".split()
        + "jdk.internal.misc jdk.internal.ref sun.nio.ch".split()
    ),
    "--add-opens=jdk.compiler/com.sun.tools.javac=ALL-UNNAMED",
    "-Dagrona.disable.bounds.checks=true",
    "-Djava.net.preferIPv4Stack=true",
    # Decimal points in results, whatever the locale.
    "-Duser.language=en",
    "-Duser.country=US",
    # No concurrent collector threads and no statistics file, which would compete for the cores.
    "-XX:+UseParallelGC",
    "-XX:-UsePerfData",
    # Compiler threads never exit, so `warm_up` can read their CPU time.
    "-XX:-UseDynamicNumberOfCompilerThreads",
]
# Artio and Aeron Cluster must survive being suspended between their turns. Aeron requires the timeouts for unblocking
# and for the start to exceed the others.
AERON_TIMEOUTS = [
    "-Daeron.client.liveness.timeout=3600s",
    "-Daeron.image.liveness.timeout=3600s",
    "-Daeron.driver.timeout=3600000",
    "-Daeron.archive.connect.timeout=3600s",
    "-Daeron.publication.connection.timeout=3600s",
    "-Daeron.publication.unblock.timeout=7200s",
    "-Daeron.cluster.leader.heartbeat.timeout=3600s",
    "-Daeron.cluster.session.timeout=3600s",
    "-Daeron.cluster.startup.canvass.timeout=7200s",
]
# A JVM is warm once its compiler threads have stayed below this share of a core for QUIET_S under load.
COMPILER_SHARE_MAX = 0.1
QUIET_S = 2.5
WARM_UP_S_MAX = 30


def has_java() -> bool:
    return all(map(shutil.which, ("mvn", "javac")))


def java(name: str, heap: str) -> Command:
    """The command for a rival in Java, up to its main class."""
    return ["java", *JVM_OPTIONS, f"-Xms{heap}", f"-Xmx{heap}", "-cp", build_java(name)]


def version(name: str) -> str:
    """The version of a rival in Java: that of the first dependency in its pom.xml."""
    return ElementTree.parse(SOURCES / name / "pom.xml").findtext(".//{*}dependency/{*}version", "")


def aeron_directory() -> TemporaryDirectory[str]:
    """Aeron's buffers belong in shared memory, where they cause no disk writes."""
    return TemporaryDirectory(prefix="portcullis-bench-", dir="/dev/shm")


def is_jit_compiler(thread_name: str) -> bool:
    return "Compiler" in thread_name


def warm_up(name: str, pids: Sequence[int], load: Callable[[], object]) -> None:
    """Repeats `load` until the JIT compilers of all these JVMs are idle."""

    def compiler_s(pid: int) -> float:
        # A compiler that polling threads keep from the cores is not idle.
        threads = cpu_ns_by_thread(pid, with_waiting=True)
        return sum(ns for thread, ns in threads.items() if is_jit_compiler(thread)) / 1e9

    start = now = quiet_since = time.monotonic()
    while now - quiet_since < QUIET_S:
        if now - start >= WARM_UP_S_MAX:
            warn(f"{name} still compiles after {WARM_UP_S_MAX} s, so it may be understated; use an idle machine")
            break
        before, load_start = {pid: compiler_s(pid) for pid in pids}, now
        load()
        now = time.monotonic()
        if any(compiler_s(pid) - before[pid] > COMPILER_SHARE_MAX * (now - load_start) for pid in pids):
            quiet_since = now


@cache
def build_java(name: str) -> str:
    """Fetches a rival's libraries, and compiles it if its sources have changed. Returns its class path."""
    for program in ("mvn", "javac"):
        require(program, JAVA_PACKAGES)
    progress(f"building {name}")
    source, built = SOURCES / name, BUILT / name
    class_path = f"{built}:{install('maven', source)}/*"
    inputs = sorted(source.glob("*.*")) + ([DICTIONARY] if name == "artio" else [])
    checksum = hashlib.sha256(b"".join(file.read_bytes() for file in inputs)).hexdigest()
    stamp = built / f"{checksum}.built"
    if not stamp.exists():
        if built.exists():
            shutil.rmtree(built)
        built.mkdir(parents=True)
        if name == "artio":
            generator = ["-Dfix.codecs.parent_package=rival", "uk.co.real_logic.artio.dictionary.CodecGenerationTool"]
            run(["java", *JVM_OPTIONS, "-cp", class_path, *generator, built / "codecs", DICTIONARY])
        files = [*source.glob("*.java"), *built.rglob("*.java")]
        run(["javac", "-nowarn", "-proc:none", "-cp", class_path, "-d", built, *files])
        stamp.touch()
    return class_path


@cache
def build_quickfix() -> Path:
    """Compiles the acceptor of QuickFIX C++."""
    require("g++")
    built = BUILT / "quickfix/acceptor"
    built.parent.mkdir(parents=True, exist_ok=True)
    # Its headers have exception specifications, which C++17 does not allow.
    flags = ["-O2", "-DNDEBUG", "-std=c++14", "-Wno-deprecated", "-Wno-deprecated-declarations"]
    run(["g++", *flags, SOURCES / "quickfix/acceptor.cpp", "-o", built, "-lquickfix", "-lpthread"])
    return built
