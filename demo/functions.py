#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""functions.py - the demo's functions, as a worker of mpreg-node (docs/node/exec-workers.md).

It begins with a line that tells what its functions take, by their signatures. Then it reads one JSON object a line from
standard input, {"id", "function", "args", "kwargs"}, and writes one a line to standard output, {"id", "result"} or
{"id", "error": {"type", "message"}}. The worker ends when its input does.
"""
from __future__ import annotations  # types stay as they are written

import inspect
import json
import sys
from collections.abc import Callable
from typing import Any


def add(*numbers: float) -> float:
    """Add numbers."""
    return sum(numbers)


def square(number: float) -> float:
    """Multiply a number by itself."""
    return number * number


def open_vault(name: str = "main") -> str:
    """Open a vault, which nobody else should."""
    return f"the vault '{name}' is open"


def upper(text: str) -> str:
    """Write a text in capital letters."""
    return text.upper()


def reverse(text: str) -> str:
    """Write a text from its end."""
    return text[::-1]


def salary(name: str) -> dict[str, str | int]:
    """Say what somebody earns."""
    return {"name": name, "salary": 4200}


FUNCTIONS: dict[str, Callable[..., Any]] = {
    "math.add": add,
    "math.square": square,
    "vault.open": open_vault,
    "text.upper": upper,
    "text.reverse": reverse,
    "hr.salary": salary,
}


def describe(name: str, function: Callable[..., Any]) -> dict[str, Any]:
    """What callers have to know: the node shows it, and refuses calls that do not fit."""
    signature = inspect.signature(function)
    parameters = []
    for parameter in signature.parameters.values():
        told: dict[str, Any] = {"name": parameter.name, "kind": parameter.kind.name.lower()}
        if parameter.annotation is not parameter.empty:
            told["type"] = parameter.annotation
        if parameter.default is not parameter.empty:
            told["default"] = parameter.default
        parameters.append(told)
    spec: dict[str, Any] = {"doc": inspect.getdoc(function) or "", "parameters": parameters}
    if signature.return_annotation is not signature.empty:
        spec["returns"] = signature.return_annotation
    return {"name": name, "spec": spec}


def answer(call: dict[str, Any]) -> dict[str, Any]:
    try:
        function = FUNCTIONS[call["function"]]
        return {"id": call["id"], "result": function(*call.get("args", []), **call.get("kwargs", {}))}
    except Exception as error:  # whatever a function raises is the caller's answer
        return {"id": call["id"], "error": {"type": type(error).__name__, "message": str(error)}}


print(json.dumps({"describe": [describe(name, function) for name, function in FUNCTIONS.items()]}), flush=True)
for line in sys.stdin:
    print(json.dumps(answer(json.loads(line))), flush=True)
