
# script/demo appends this to its copy of policies/eu-us.yaml.
topics:
  import:
    rules:
      - {id: sensors-of-us, match: {topic: "us.sensors.**"}, keep: {for: 1h}, action: accept}
