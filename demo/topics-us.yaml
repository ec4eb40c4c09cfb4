
# script/demo appends this to its copy of policies/us-eu.yaml.
topics:
  export:
    rules:
      - {id: doors, match: {topic: "sensors.secret.**"}, action: reject, reason: door data stays in us}
      - {id: sensors, match: {topic: "sensors.{rest**}"}, set: {topic: "us.sensors.{rest}"}, keep: {for: 1h}, action: accept}
