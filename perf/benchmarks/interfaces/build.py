"""Finds the client libraries that belong to a directory of programs."""

from dataclasses import dataclass
from pathlib import Path

from ..client_programs import LIBRARY

PYTHON_PACKAGE = "gateway/clients/python/src/portcullis"


@dataclass(frozen=True)
class Build:
    programs: Path

    @property
    def source(self) -> Path | None:
        """The repository that contains the programs."""
        return next((parent for parent in self.programs.parents if (parent / PYTHON_PACKAGE).is_dir()), None)

    @property
    def library(self) -> Path | None:
        """The C library: beside the programs, or else that of the Cargo profile `library`."""
        candidates = (self.programs / LIBRARY, self.programs.parent / "library" / LIBRARY)
        return next(filter(Path.is_file, candidates), None)

    def describe_missing_library(self) -> str:
        if not self.source:
            return f"{self.programs} is not within a repository"
        return "" if self.library else f"{self.programs} has no {LIBRARY}"
