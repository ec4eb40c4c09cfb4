# SPDX-License-Identifier: Apache-2.0
"""dialect_model.py - generated applications and policies, and what a partner can then call. It shares no code with the programs.

A rule is a dictionary as in a policy file. A *plain* case has no function and no export pattern below `app.`. What crosses in it
depends on no version.
"""
import dataclasses
import random
import re

from dialect_world import accept, reject

LEAVES = ("add", "total", "list", "wipe", "get", "send", "describe", "app")
GROUPS = ("stock", "orders", "orders.eu", "apple")
LAST = "zz.last"  # always crosses, so that a test knows when the link has carried the functions


@dataclasses.dataclass
class Case:
    functions: list  # of the supplier, as its application writes them
    local: list  # of the shop
    exports: list
    imports: list


def match(pattern, name):
    """The captures, or None."""
    def translate(token):
        if token[0] == "{":
            return f"(?P<{token.strip('{*}')}>{'.*?' if '*' in token else '[^.]+?'})"
        return {"**": ".*?", "*": "[^.]+?"}.get(token) or re.escape(token)
    found = re.fullmatch("".join(map(translate, re.findall(r"\{[^}]*\}|\*\*|.", pattern))), name)
    return found and found.groupdict()


def apply(rule, name):
    """The name that an accepting rule makes of a name that it matches."""
    captures = match(rule["match"]["function"], name)
    return rule["set"]["function"].format(**captures) if "set" in rule else name


def matches(rule, name):
    return match(rule["match"]["function"], name) is not None


def is_qualified(rule):
    return rule["match"]["function"].startswith("app.")


def unless_reserved(name):
    return None if name.partition(".")[0] == "mpreg" else name


def judge(rules, name):
    """The first rule that matches decides. Returns the new name, or None."""
    rule = next((rule for rule in rules if matches(rule, name)), None)
    return unless_reserved(apply(rule, name)) if rule and rule["action"] == "accept" else None


def export(rules, written, version):
    """The function's name on the link, or None."""
    short = written.removeprefix("app.")
    if version == "0.1" or "." in short:
        return judge(rules, written)
    full = f"app.{short}"
    for rule in rules:
        if rule["action"] == "reject":
            if matches(rule, short) or matches(rule, full):
                return None
        elif is_qualified(rule) and matches(rule, full):
            return unless_reserved(apply(rule, full))
        elif matches(rule, short):
            is_overruled = any(other["action"] == "reject" and is_qualified(other) and matches(other, full) for other in rules)
            return None if is_overruled else unless_reserved(apply(rule, short))
    return None


def routes(case, version):
    """(name at the shop, name on the link, function) of all that the shop can call from a supplier of that version."""
    on_link = [(export(case.exports, written, version), written) for written in case.functions]
    return [(name, link_name, written) for link_name, written in on_link if link_name and (name := judge(case.imports, link_name))]


def changed_by_upgrade(case):
    return {written for written in case.functions if export(case.exports, written, "0.1") != export(case.exports, written, "0.3")}


def has_conflict(case):
    """Two functions under one name have rules of their own, which this model lacks."""
    def repeats(names):
        names = [name if "." in name else f"app.{name}" for name in names if name]
        return len(set(names)) < len(names)
    return repeats(case.functions) or any(
        repeats(export(case.exports, written, version) for written in case.functions) or repeats([*case.local, *(row[0] for row in routes(case, version))])
        for version in ("0.1", "0.3"))


def draw_rule(chance, is_plain, is_export):
    leaf, group = chance.choice(LEAVES), chance.choice(GROUPS)
    patterns = [leaf, leaf, "*", f"{leaf[0]}*", f"{group}.*", f"{group}.{leaf}", f"*.{leaf}", "*.*", f"**{leaf}"]
    renames = [(leaf, f"moved.{leaf}"), ("{x}", "bare.{x}"), (f"{group}.{{x}}", "{x}"), (f"{{x}}.{leaf}", "{x}_it"), ("{x}.{y}", "two.{x}.{y}"),
               ("wrap.{x**}", "{x}")]
    if not is_plain:
        patterns += [f"app.{leaf}", f"app.{leaf}", "app.*", "app.**"]
        renames += [("app.{x}", "{x}"), ("app.{x}", "own.{x}")]
    kind = chance.random()
    if kind < (0.35 if is_export else 0.15):
        return reject(chance.choice(patterns))
    return accept(chance.choice(patterns)) if kind < 0.7 else accept(*chance.choice(renames))


def draw(chance, is_plain):
    functions = [*chance.sample(LEAVES, 5), *chance.sample([f"{group}.{leaf}" for group in GROUPS for leaf in LEAVES], 7), "wrap.mpreg.queue.send"]
    if not is_plain:
        functions += [f"app.{chance.choice([leaf for leaf in LEAVES if leaf not in functions])}", f"app.deep.{chance.choice(LEAVES)}"]
    exports, imports = ([accept(LAST), *(draw_rule(chance, is_plain, is_export) for _ in range(chance.randint(*counts)))]
                        for is_export, counts in ((True, (2, 6)), (False, (0, 3))))
    exports += [accept("**")] * (chance.random() < 0.6)
    imports.append(chance.choice([accept("**"), accept("**"), accept("{x**}", "sup.{x}")]))
    return Case([*functions, LAST], [f"payroll.{leaf}" for leaf in LEAVES], exports, imports)


def generate(seed):
    """An even seed gives a plain case. In that, an upgrade changes nothing: no rule rejects a bare name only by its spelling `app.NAME`."""
    chance, is_plain = random.Random(seed), seed % 2 == 0
    while True:
        case = draw(chance, is_plain)
        if not has_conflict(case) and bool(changed_by_upgrade(case)) != is_plain and len(routes(case, "0.3")) > 3:
            return case
