"""Takes the generated scripts and their specs from the repository. A source distribution already contains them."""

from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

FOLDERS = [f"{kind}/{group}" for kind in ("lua", "spec") for group in ("job", "flow", "read", "steps")]


class ProtocolFiles(BuildHookInterface):
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        project = Path(self.root)
        for folder in FOLDERS:
            if not (project / "echomq" / folder).exists():
                build_data["force_include"][str(project.parents[1] / folder)] = f"echomq/{folder}"
