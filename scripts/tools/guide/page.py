"""Reads the code blocks of a page. Only Mermaid diagrams are skipped; other lines become steps or errors."""

import re
from dataclasses import dataclass, field

from scripts.rig.failure import Failure

# The first line of a step. `player.py` says what each step does.
STEP = re.compile(r"\w+ +[<>] |(\$|#|feed|status|snapshot|book|price) ")
STEPS_WITH_OUTPUT = ("$", "price")
MESSAGE_IN_PROSE = re.compile(r"35=\w+\||rptSeq=|^\s*~~~")


@dataclass
class Step:
    line: int
    text: str
    output: list[str] = field(default_factory=list)


@dataclass
class Page:
    steps: list[Step] = field(default_factory=list)
    # The `toml` blocks, which are appended to the venue's configuration.
    configuration: str = ""


def read_page(text: str) -> Page:
    page = Page()
    language: str | None = None
    step: Step | None = None
    for number, line in enumerate(text.splitlines(), 1):
        if line.lstrip().startswith("```"):
            language = line.strip(" `") if language is None else None
            step = None
        elif language == "mermaid" or (language is None and not MESSAGE_IN_PROSE.search(line)):
            continue
        elif language == "toml":
            page.configuration += line + "\n"
        elif language in ("text", "console") and STEP.match(line):
            step = Step(number, " ".join(line.split()))
            page.steps.append(step)
        elif step and step.text.startswith(STEPS_WITH_OUTPUT):
            step.output.append(line)
        else:
            raise Failure(f"line {number}: nothing checks this line: {line}")
    if not page.steps or "```mermaid" not in text:
        raise Failure("a page needs an example and a diagram")
    return page
