"""The tools ``call`` and ``check`` for verl. ``case2code export --for verl`` writes the settings that name them."""

from __future__ import annotations

import asyncio
import json
import uuid
import weakref
from typing import Any

from verl.tools.base_tool import BaseTool
from verl.tools.schemas import ToolResponse

from .episodes import HiddenFunction
from .verl_reward import STATE

# verl runs the calls of a turn side by side. They must take turns, or each would begin from the same budget.
_locks: weakref.WeakKeyDictionary[Any, asyncio.Lock] = weakref.WeakKeyDictionary()


class HiddenFunctionTool(BaseTool):  # type: ignore[misc]
    """verl makes an instance for each call. So the state of an episode lives in the ``extra_fields`` of its rollout."""

    async def create(self, instance_id: str | None = None, **_: Any) -> tuple[str, ToolResponse]:
        return instance_id or uuid.uuid4().hex, ToolResponse()

    async def execute(
        self, instance_id: str, parameters: Any, *, agent_data: Any, **_: Any
    ) -> tuple[ToolResponse, float, dict[str, Any]]:
        row = json.loads(agent_data.tools_kwargs[self.name]["create_kwargs"]["row"])
        async with _locks.setdefault(agent_data, asyncio.Lock()):
            episode = HiddenFunction._resumed(row, agent_data.extra_fields.get(STATE))
            if self.name == "call":
                text = await asyncio.to_thread(episode.call, _argument(parameters, "input"))
            else:
                text = await asyncio.to_thread(episode.check, _argument(parameters, "draft"))
            agent_data.extra_fields[STATE] = episode._saved()
        return ToolResponse(text=text), 0.0, {}


def _argument(parameters: Any, name: str) -> Any:
    """A model may also name the function's own parameters. The server reads that too."""
    return parameters.get(name, parameters) if isinstance(parameters, dict) else parameters
