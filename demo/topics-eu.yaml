
# script/demo appends this to its copy of policies/eu-us.yaml.
topics:
  import:
    rules:
      - {id: orders-of-us, match: {topic: "us.orders.**"}, keep: {for: 1h}, action: accept}
