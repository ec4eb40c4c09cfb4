# What may pass between the federations sa and us. So far nothing does: remove the # before the rules that
# accept something. The partner's bridge has a policy of its own, which must accept it too. Then:
#
#     mpregctl policy check sa-us.yaml     errors and likely mistakes
#     mpregctl policy test sa-us.yaml      the tests below
#     mpregctl reload                  the running bridge reads its files again

policy: sa-us
federation: sa
links: us

# From the own cluster to us. The first rule that matches a function decides.
export:
  rules:
    # By name: orders.list is called sa.orders.list over there. Write your own names.
    #- id: by-name
    #  match: {function: "orders.{name**}", tags: {none: internal}}
    #  set: {function: "sa.orders.{name}"}
    #  action: accept
    # Functions whose owners gave them the tag `public`. math.add is called sa.math.add over there.
    #- id: public
    #  match: {function: "{name**}", tags: {any: public, none: internal}}
    #  set: {function: "sa.{name}"}
    #  action: accept
    - id: rest
      match: {function: "**"}
      action: reject
      reason: "not for export: see the rules of sa-us.yaml"

# From us to the own cluster.
import:
  rules:
    # Only names that cannot be mistaken for local ones.
    #- id: names-of-far
    #  match: {function: "us.**"}
    #  action: accept
    - id: rest
      match: {function: "**"}
      action: reject
      reason: "not for import: see the rules of sa-us.yaml"

# These hold with and without the rules above.
tests:
  - name: a function without the tag stays
    export: {function: hr.salary}
    expect: {action: reject, rule: rest}
  - name: us cannot bring a name of ours
    import: {function: sa.math.add, origin: us}
    expect: {action: reject, rule: rest}
assert:
  - {name: nothing internal leaves, never: {export: {tags: internal}}}
