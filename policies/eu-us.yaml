# What may pass between the federations eu and us: the policy of eu's bridge for its link "us".
#
# The partner's bridge has a policy of its own (us-eu.yaml), and a function passes only if both agree: what
# leaves eu must be accepted by `export` here and by `import` there.
#
# How to read it (docs/reference/policy.md has every key):
#   * Rules are tried from top to bottom; the first one that matches decides, the others are not asked.
#   * What no rule matches is rejected. Without rules, nothing passes.
#   * A rule without an action, a wrong key, a typing error in a pattern: the bridge tells the line and
#     does not load the file.

policy: eu-us
# Another bridge refuses the file: one that was copied to the wrong host does nothing.
federation: eu
links: us

# From the cluster of eu to us.
export:
  rules:
    # A function is exported because its owner said so, with the tag "public" - unless somebody also
    # gave it the tag "internal", which always wins.
    #
    # "{name**}" matches every name and remembers it as `name`: ** is any text, dots too; * alone
    # would stop at the next dot. So math.add of eu is called eu.math.add in us, and callers
    # there see where it runs.
    - id: public-functions
      match: {function: "{name**}", tags: {any: public, none: internal}}
      set: {function: "eu.{name}"}
      action: accept

    # It would be rejected without this rule too, but now with a reason that the owner can act on.
    - id: not-public
      match: {function: "**"}
      action: reject
      reason: "not for export: give the function the tag public, and do not give it the tag internal"

# From us into the cluster of eu.
import:
  rules:
    # us names what it exports us.something. Insisting on that here, too, means that no mistake on the
    # partner can put a function with one of our own names into our cluster.
    - {id: names-of-us, match: {function: "us.**"}, action: accept}

    - id: other-names
      match: {function: "**"}
      action: reject
      reason: only names that begin with us. are imported from us

# What the rules above have to do with the functions that we thought of; tried by
#     mpregctl policy test policies/eu-us.yaml
tests:
  - name: a public function leaves under our name
    export: {function: math.add, tags: public}
    expect:
      action: accept
      rule: public-functions
      function: eu.math.add
      function_id: eu.math.add

  - name: a function without the tag stays
    export: {function: hr.salary}
    expect: {action: reject, rule: not-public}

  - name: internal wins over public
    export: {function: vault.open, tags: [public, internal]}
    expect: {action: reject, rule: not-public}

  - name: what us names us.something comes in unchanged
    import: {function: us.text.upper, origin: us}
    expect: {action: accept, rule: names-of-us, function: us.text.upper}

  - name: us cannot bring a name of ours
    import: {function: eu.math.add, origin: us}
    expect: {action: reject, rule: other-names}

# What must hold for every function that there can be, whatever its name and tags are; proved, or
# broken by a function that is shown, by
#     mpregctl policy prove policies/eu-us.yaml
assert:
  - {name: nothing internal leaves, never: {export: {tags: internal}}}
  - {name: what leaves is called eu.something, never: {export: {as: {except: "eu.**"}}}}
  - {name: what comes in is called us.something, never: {import: {as: {except: "us.**"}}}}
  - {name: nobody but us gets anything, only: us}
