# SPDX-License-Identifier: Apache-2.0
"""validator.py - the package jsonschema, also for a python3 that is not the system's."""
import importlib
import importlib.util
import sys

# script/bootstrap installs the system's package, which another Python does not search by itself.
if importlib.util.find_spec("jsonschema") is None:
    sys.path.append("/usr/lib/python3/dist-packages")
jsonschema = importlib.import_module("jsonschema")


def causes(error):
    """For a failed anyOf: the errors of the choice that fits best."""
    choices = {}
    for inner in error.context:
        choices.setdefault(inner.relative_schema_path[0], []).append(inner)
    if not choices:
        return [error]
    best = min(choices.values(), key=lambda errors: sum(1000 if one.validator == "type" else 1 for one in errors if not one.relative_path))
    return [cause for inner in best for cause in causes(inner)]


def find_errors(schema, value):
    """A text for each violation, such as ".links[].name: 1 is not of type 'string'"."""
    validator = jsonschema.validators.validator_for(schema, jsonschema.Draft202012Validator)(schema)
    return sorted({("".join("[]" if isinstance(part, int) else f".{part}" for part in cause.absolute_path) or ".") + f": {cause.message[-300:]}"
                   for error in validator.iter_errors(value) for cause in causes(error)})
