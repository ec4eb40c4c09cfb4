# What may pass between the federations us and eu: the policy of us's bridge for its link "eu".
#
# The partner's bridge has a policy of its own (eu-us.yaml), and a function passes only if both agree: what
# leaves us must be accepted by `export` here and by `import` there.
#
# How to read it (docs/reference/policy.md has every key):
#   * Rules are tried from top to bottom; the first one that matches decides, the others are not asked.
#   * What no rule matches is rejected. Without rules, nothing passes.
#   * A rule without an action, a wrong key, a typing error in a pattern: the bridge tells the line and
#     does not load the file.

policy: us-eu
# Another bridge refuses the file: one that was copied to the wrong host does nothing.
federation: us
links: eu

# From the cluster of us to eu.
export:
  rules:
    # A function is exported because its owner said so, with the tag "public" - unless somebody also
    # gave it the tag "internal", which always wins.
    #
    # "{name**}" matches every name and remembers it as `name`: ** is any text, dots too; * alone
    # would stop at the next dot. So math.add of us is called us.math.add in eu, and callers
    # there see where it runs.
    - id: public-functions
      match: {function: "{name**}", tags: {any: public, none: internal}}
      set: {function: "us.{name}"}
      action: accept

    # It would be rejected without this rule too, but now with a reason that the owner can act on.
    - id: not-public
      match: {function: "**"}
      action: reject
      reason: "not for export: give the function the tag public, and do not give it the tag internal"

# From eu into the cluster of us.
import:
  rules:
    # eu names what it exports eu.something. Insisting on that here, too, means that no mistake on the
    # partner can put a function with one of our own names into our cluster.
    - {id: names-of-eu, match: {function: "eu.**"}, action: accept}

    - id: other-names
      match: {function: "**"}
      action: reject
      reason: only names that begin with eu. are imported from eu

# What the rules above have to do with the functions that we thought of; tried by
#     mpregctl policy test policies/us-eu.yaml
tests:
  - name: a public function leaves under our name
    export: {function: math.add, tags: public}
    expect:
      action: accept
      rule: public-functions
      function: us.math.add
      function_id: us.math.add

  - name: a function without the tag stays
    export: {function: hr.salary}
    expect: {action: reject, rule: not-public}

  - name: internal wins over public
    export: {function: vault.open, tags: [public, internal]}
    expect: {action: reject, rule: not-public}

  - name: what eu names eu.something comes in unchanged
    import: {function: eu.text.upper, origin: eu}
    expect: {action: accept, rule: names-of-eu, function: eu.text.upper}

  - name: eu cannot bring a name of ours
    import: {function: us.math.add, origin: eu}
    expect: {action: reject, rule: other-names}

# What must hold for every function that there can be, whatever its name and tags are; proved, or
# broken by a function that is shown, by
#     mpregctl policy prove policies/us-eu.yaml
assert:
  - {name: nothing internal leaves, never: {export: {tags: internal}}}
  - {name: what leaves is called us.something, never: {export: {as: {except: "us.**"}}}}
  - {name: what comes in is called eu.something, never: {import: {as: {except: "eu.**"}}}}
  - {name: nobody but eu gets anything, only: eu}
