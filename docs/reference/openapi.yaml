# The contract of the admin interface.
openapi: 3.1.0
info:
  title: Admin interface of mpreg-bridge and mpreg-node
  version: "1"
  license: {name: Apache 2.0, identifier: Apache-2.0}
  description: |
    Later releases may add fields and values of enumerations, so clients must ignore those that they do not know.
    HEAD works wherever GET does. Links lead to pages of the manual, relative to its folder `reference`.

    - `x-siblings-only` marks what bridges exchange with each other. Other clients should not use it.
    - `x-forwarded-by-siblings` marks the routes that `/v1/siblings/{address}/{route}` reaches.
    - `x-has-slashes` marks a parameter that takes the rest of the path.
tags:
  - {name: bridge, description: Routes of mpreg-bridge.}
  - {name: node, description: Routes of mpreg-node.}
  - {name: monitoring, description: "The monitoring pages of MPREG servers. `monitoring.listen` serves them too, without a token."}
security: [{}, {token: [read]}]

paths:
  /:
    get:
      operationId: getPage
      summary: the web page
      tags: [bridge, node]
      externalDocs: {url: "../tasks/monitoring.md#web-page"}
      security: []
      description: A client that prefers JSON gets the list of monitoring pages, with the access rules of other reading.
      responses:
        "200": {description: OK, content: {text/html: {}, application/json: {schema: {$ref: "#/components/schemas/MonitorIndex"}}}}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /page/{file}:
    get:
      operationId: getPageFile
      summary: a file of the web page or the manual
      tags: [bridge, node]
      security: []
      parameters:
        - name: file
          in: path
          required: true
          schema: {type: string}
          description: its path, which may contain slashes
          x-has-slashes: true
      responses:
        "200": {description: OK, content: {"*/*": {}}}
        "404": {$ref: "#/components/responses/Failure", description: there is no such file}
        default: {$ref: "#/components/responses/Failure"}

  /v1/openapi.yaml:
    get:
      operationId: getDescription
      summary: the OpenAPI description
      tags: [bridge, node]
      security: []
      responses:
        "200": {description: OK, content: {application/yaml: {}}}
        default: {$ref: "#/components/responses/Failure"}

  /healthz:
    get:
      operationId: getLiveness
      summary: ok while the program runs
      tags: [bridge, node]
      security: []
      responses:
        "200": {description: OK, content: {text/plain: {}}}
        default: {$ref: "#/components/responses/Failure"}

  /readyz:
    get:
      operationId: getReadiness
      summary: whether the program is ready
      tags: [bridge, node]
      security: []
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Readiness"}}}}
        "503":
          description: >-
            there are seeds but no member is connected, a bridge's [cluster cannot use
            it](../concepts/availability.md#a-bridge-that-its-cluster-cannot-use), an enabled link is not up or stalls, or the
            program is stopping
          content: {application/json: {schema: {$ref: "#/components/schemas/Readiness"}}}
        default: {$ref: "#/components/responses/Failure"}

  /readyz/rollout:
    get:
      operationId: getRolloutReadiness
      summary: whether a rollout may go on
      tags: [bridge]
      externalDocs: {url: "../tasks/kubernetes.md#rollouts"}
      security: []
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Readiness"}}}}
        "503": {description: it must wait, content: {application/json: {schema: {$ref: "#/components/schemas/Readiness"}}}}
        default: {$ref: "#/components/responses/Failure"}

  /metrics:
    get:
      operationId: getMetrics
      summary: the metrics
      tags: [bridge, node]
      externalDocs: {url: metrics.md}
      description: A client that prefers JSON gets MPREG's monitoring page.
      responses:
        "200": {description: OK, content: {text/plain: {}, application/json: {schema: {$ref: "#/components/schemas/MonitorMetrics"}}}}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /v1/status:
    get:
      operationId: getStatus
      summary: the program and its cluster
      tags: [bridge, node]
      x-forwarded-by-siblings: true
      responses:
        "200":
          description: OK
          content:
            application/json: {schema: {anyOf: [{$ref: "#/components/schemas/BridgeStatus"}, {$ref: "#/components/schemas/NodeStatus"}]}}
        default: {$ref: "#/components/responses/Failure"}

  /v1/certificates:
    get:
      operationId: getCertificates
      summary: the certificates in use
      tags: [bridge, node]
      x-forwarded-by-siblings: true
      parameters:
        - {name: chains, in: query, schema: {type: string}, description: "a link, whose `far_bridges` get a `chain`"}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Certificates"}}}}
        default: {$ref: "#/components/responses/Failure"}

  /v1/history:
    get:
      operationId: getHistory
      summary: figures over time
      tags: [bridge, node]
      x-forwarded-by-siblings: true
      description: >-
        Without [`state_dir`](state.md) the history is empty after a restart. Up to 200 functions have a history: those with
        [metrics](metrics.md) of their own. That is not stored, and ends one to two hours after the function's last call.
      parameters:
        - name: range
          in: query
          schema: {type: string, enum: [hour, day, month], default: day}
          description: an hour in slots of 10 s, 24 hours in slots of 5 minutes, or 30 days in slots of 3 hours
        - {$ref: "#/components/parameters/link"}
        - {name: offset, in: query, schema: {type: integer, minimum: 0}, description: links to skip}
        - {name: limit, in: query, schema: {type: integer, minimum: 0}, description: the most links; 0 leaves them out}
        - {name: federation, in: query, schema: {type: string}, description: "with `function`: the partner"}
        - {name: function, in: query, schema: {type: string}, description: "with `federation`: add this function's history"}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/History"}}}}
        "404": {$ref: "#/components/responses/Failure", description: there is no such link}
        default: {$ref: "#/components/responses/Failure"}

  /v1/reload:
    get:
      operationId: getReload
      summary: the last reload
      tags: [bridge, node]
      security: [{token: [change]}]
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Reload"}}}}
        default: {$ref: "#/components/responses/Failure"}
    post:
      operationId: reload
      summary: reload the configuration
      tags: [bridge, node]
      externalDocs: {url: "../tasks/configuration.md#what-a-reload-does"}
      security: [{token: [change]}]
      parameters:
        - {$ref: "#/components/parameters/turn"}
        - {name: dry_run, in: query, schema: {type: integer, enum: [0, 1], default: 0}, description: "1: only compare"}
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/ReloadRequest"}}}}
      responses:
        "202": {description: Accepted, content: {application/json: {schema: {$ref: "#/components/schemas/ReloadBegun"}}}}
        "409": {$ref: "#/components/responses/Failure", description: another change is under way}
        default: {$ref: "#/components/responses/Failure"}

  /v1/turn/end:
    post:
      operationId: endTurn
      summary: let other clients make changes
      tags: [bridge, node]
      security: [{token: [change]}]
      parameters:
        - {$ref: "#/components/parameters/turn"}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Empty"}}}}
        default: {$ref: "#/components/responses/Failure"}

  /v1/functions:
    get:
      operationId: getFunctions
      summary: the functions of each link, or a node's catalog
      tags: [bridge, node]
      x-forwarded-by-siblings: true
      description: >-
        A page may be empty when a search has examined many functions. Functions that change between pages can be missing or come
        twice. A node ignores `link` and `after`.
      parameters:
        - {$ref: "#/components/parameters/link"}
        - name: side
          in: query
          schema: {type: string, enum: [exported, denied, imported, rejected, local, remote]}
          description: only this side. A bridge takes the first four, and a node the last two
        - {name: search, in: query, schema: {type: string}, description: "a text in the name before or after renaming, ignoring case"}
        - {name: limit, in: query, schema: {type: integer, minimum: 0, maximum: 1000000, default: 10000}, description: the most functions}
        - name: after
          in: query
          schema: {type: string}
          description: "ask for one page: empty for the first, then `next` of the page before"
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Functions"}}}}
        "404": {$ref: "#/components/responses/Failure", description: there is no such link}
        default: {$ref: "#/components/responses/Failure"}

  /v1/links:
    get:
      operationId: getLinks
      summary: the links and their counters
      tags: [bridge]
      x-forwarded-by-siblings: true
      parameters:
        - {$ref: "#/components/parameters/view"}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Links"}}}}
        default: {$ref: "#/components/responses/Failure"}

  /v1/links/{name}/agreement:
    get:
      operationId: getAgreement
      summary: what both ends accept
      tags: [bridge]
      x-forwarded-by-siblings: true
      parameters:
        - {$ref: "#/components/parameters/name"}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Agreement"}}}}
        "404": {$ref: "#/components/responses/Failure", description: there is no such link}
        default: {$ref: "#/components/responses/Failure"}

  /v1/links/{name}/enable:
    post:
      operationId: enableLink
      summary: open a disabled or drained link
      tags: [bridge]
      x-forwarded-by-siblings: true
      security: [{token: [change]}]
      parameters:
        - {$ref: "#/components/parameters/name"}
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Author"}}}}
      responses:
        "202": {description: Accepted, content: {application/json: {schema: {$ref: "#/components/schemas/LinkChange"}}}}
        "404": {$ref: "#/components/responses/Failure", description: there is no such link}
        "409":
          description: the link has `blocked_by` or too many changes at once, or the bridge is stopping
          $ref: "#/components/responses/Failure"
        default: {$ref: "#/components/responses/Failure"}

  /v1/links/{name}/disable:
    post:
      operationId: disableLink
      summary: close a link at once
      tags: [bridge]
      x-forwarded-by-siblings: true
      security: [{token: [change]}]
      parameters:
        - {$ref: "#/components/parameters/name"}
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Author"}}}}
      responses:
        "202": {description: Accepted, content: {application/json: {schema: {$ref: "#/components/schemas/LinkChange"}}}}
        "404": {$ref: "#/components/responses/Failure", description: there is no such link}
        "409": {$ref: "#/components/responses/Failure", description: the link cannot be changed now}
        default: {$ref: "#/components/responses/Failure"}

  /v1/links/{name}/drain:
    post:
      operationId: drainLink
      summary: close a link when its calls have ended
      tags: [bridge]
      x-forwarded-by-siblings: true
      security: [{token: [change]}]
      parameters:
        - {$ref: "#/components/parameters/name"}
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Author"}}}}
      responses:
        "202": {description: Accepted, content: {application/json: {schema: {$ref: "#/components/schemas/LinkChange"}}}}
        "404": {$ref: "#/components/responses/Failure", description: there is no such link}
        "409": {$ref: "#/components/responses/Failure", description: the link cannot be changed now}
        default: {$ref: "#/components/responses/Failure"}

  /v1/links/{name}/refresh:
    post:
      operationId: refreshLink
      summary: request the partner's functions again
      tags: [bridge]
      x-forwarded-by-siblings: true
      security: [{token: [change]}]
      parameters:
        - {$ref: "#/components/parameters/name"}
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Author"}}}}
      responses:
        "202": {description: Accepted, content: {application/json: {schema: {$ref: "#/components/schemas/LinkChange"}}}}
        "404": {$ref: "#/components/responses/Failure", description: there is no such link}
        "409": {$ref: "#/components/responses/Failure", description: "the link is not up, or cannot be changed now"}
        default: {$ref: "#/components/responses/Failure"}

  /v1/links/{name}/forget:
    post:
      operationId: forgetLink
      summary: remove the imports, even while the link is down, and request them again
      tags: [bridge]
      x-forwarded-by-siblings: true
      security: [{token: [change]}]
      parameters:
        - {$ref: "#/components/parameters/name"}
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Author"}}}}
      responses:
        "202": {description: Accepted, content: {application/json: {schema: {$ref: "#/components/schemas/LinkChange"}}}}
        "404": {$ref: "#/components/responses/Failure", description: there is no such link}
        "409": {$ref: "#/components/responses/Failure", description: the link cannot be changed now}
        default: {$ref: "#/components/responses/Failure"}

  /v1/links/{name}/discard:
    post:
      operationId: discardBacklog
      summary: delete a rule's backlog
      tags: [bridge]
      x-forwarded-by-siblings: true
      security: [{token: [change]}]
      parameters:
        - {$ref: "#/components/parameters/name"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/DiscardRequest"}}}}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Discarded"}}}}
        "404": {$ref: "#/components/responses/Failure", description: there is no such link or backlog}
        default: {$ref: "#/components/responses/Failure"}

  /v1/links/{name}/purge:
    post:
      operationId: purgeCache
      summary: end the link's stored answers at both ends
      tags: [bridge]
      externalDocs: {url: "../tasks/cache.md#end-stored-answers"}
      x-forwarded-by-siblings: true
      security: [{token: [change]}]
      parameters:
        - {$ref: "#/components/parameters/name"}
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Author"}}}}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Purged"}}}}
        "404": {$ref: "#/components/responses/Failure", description: there is no such link}
        default: {$ref: "#/components/responses/Failure"}

  /v1/partners:
    get:
      operationId: getPartners
      summary: how this bridge treats each partner
      tags: [bridge]
      x-forwarded-by-siblings: true
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Partners"}}}}
        default: {$ref: "#/components/responses/Failure"}

  /v1/partners/{federation}/disable:
    post:
      operationId: blockPartner
      summary: block a partner on all bridges
      tags: [bridge]
      externalDocs: {url: ../tasks/partners.md#block-a-partner}
      x-forwarded-by-siblings: true
      security: [{token: [change]}]
      parameters:
        - {name: federation, in: path, required: true, schema: {type: string}, description: the partner; it needs no link}
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Author"}}}}
      responses:
        "202": {description: Accepted, content: {application/json: {schema: {$ref: "#/components/schemas/PartnerChange"}}}}
        "409": {$ref: "#/components/responses/Failure", description: too many partners have been blocked}
        default: {$ref: "#/components/responses/Failure"}

  /v1/partners/{federation}/enable:
    post:
      operationId: unblockPartner
      summary: end a block on all bridges
      tags: [bridge]
      x-forwarded-by-siblings: true
      security: [{token: [change]}]
      parameters:
        - {name: federation, in: path, required: true, schema: {type: string}, description: the partner}
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Author"}}}}
      responses:
        "202": {description: Accepted, content: {application/json: {schema: {$ref: "#/components/schemas/PartnerChange"}}}}
        "409": {$ref: "#/components/responses/Failure", description: "the bridge is stopping, or a link has too many changes at once"}
        default: {$ref: "#/components/responses/Failure"}

  /v1/siblings:
    get:
      operationId: getSiblings
      summary: the bridges of the cluster
      tags: [bridge]
      parameters:
        - name: fresh
          in: query
          schema: {type: integer, enum: [0, 1], default: 0}
          description: "1: ask them now; otherwise their reports are up to 5 s old"
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Siblings"}}}}
        default: {$ref: "#/components/responses/Failure"}

  /v1/siblings/{address}/forget:
    post:
      operationId: forgetSibling
      summary: forget a sibling
      tags: [bridge]
      security: [{token: [change]}]
      parameters:
        - name: address
          in: path
          required: true
          schema: {type: string}
          description: its `address`; for one that was never met, its name
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Author"}}}}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Forgotten"}}}}
        "404": {$ref: "#/components/responses/Failure", description: there is no such sibling}
        default: {$ref: "#/components/responses/Failure"}

  /v1/siblings/{address}/{route}:
    get:
      operationId: readSibling
      summary: read a route of a sibling
      tags: [bridge]
      externalDocs: {url: "../concepts/security.md#siblings"}
      description: The query is passed on. The sibling's answer is limited to 16 MiB and 10 s.
      parameters:
        - {name: address, in: path, required: true, schema: {type: string}, description: its `address`}
        - name: route
          in: path
          required: true
          schema: {type: string}
          description: a route that siblings forward, such as `v1/status`; its slashes are not encoded
          x-has-slashes: true
      responses:
        "200":
          description: that route's answer. A failure has the field `error`, and this status too
          content: {application/json: {schema: {type: object, additionalProperties: {}}}}
        "404": {$ref: "#/components/responses/Failure", description: no sibling has answered at this address}
        default: {$ref: "#/components/responses/Failure"}
    post:
      operationId: changeSibling
      summary: post to a route of a sibling
      tags: [bridge]
      security: [{token: [change]}]
      parameters:
        - {name: address, in: path, required: true, schema: {type: string}, description: its `address`}
        - name: route
          in: path
          required: true
          schema: {type: string}
          description: a route that siblings forward; its slashes are not encoded
          x-has-slashes: true
      requestBody: {content: {application/json: {schema: {type: object, additionalProperties: {}}}}}
      responses:
        "200":
          description: that route's answer. A failure has the field `error`, and this status too
          content: {application/json: {schema: {type: object, additionalProperties: {}}}}
        "404": {$ref: "#/components/responses/Failure", description: no sibling has answered at this address}
        default: {$ref: "#/components/responses/Failure"}

  /v1/topics:
    get:
      operationId: getTopics
      summary: publications, their rules and backlogs
      tags: [bridge]
      x-forwarded-by-siblings: true
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/TopicLinks"}}}}
        default: {$ref: "#/components/responses/Failure"}

  /v1/services:
    get:
      operationId: getServices
      summary: service records
      tags: [bridge]
      x-forwarded-by-siblings: true
      parameters:
        - {$ref: "#/components/parameters/link"}
        - {name: limit, in: query, schema: {type: integer, minimum: 0}, description: the most records of each session and direction}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Services"}}}}
        "404": {$ref: "#/components/responses/Failure", description: there is no such link}
        default: {$ref: "#/components/responses/Failure"}

  /v1/busy:
    get:
      operationId: getBusy
      summary: the busiest functions
      tags: [bridge]
      x-forwarded-by-siblings: true
      parameters:
        - {$ref: "#/components/parameters/view"}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Busy"}}}}
        default: {$ref: "#/components/responses/Failure"}

  /v1/paths:
    get:
      operationId: getPaths
      summary: the paths of imports
      tags: [bridge]
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Paths"}}}}
        default: {$ref: "#/components/responses/Failure"}

  /v1/traces:
    get:
      operationId: getTraces
      summary: traced calls
      tags: [bridge]
      x-forwarded-by-siblings: true
      parameters:
        - {name: id, in: query, schema: {type: string}, description: only this trace}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Traces"}}}}
        default: {$ref: "#/components/responses/Failure"}

  /v1/events:
    get:
      operationId: getEvents
      summary: recent events
      tags: [bridge]
      x-forwarded-by-siblings: true
      parameters:
        - {name: kind, in: query, schema: {type: string, enum: [rejected, pruned, returned, link, call, reload, clock]}, description: only this kind}
        - {$ref: "#/components/parameters/link"}
        - {name: reason, in: query, schema: {type: string}, description: "only this [reason](metrics.md#reasons)"}
        - {name: function, in: query, schema: {type: string}, description: "only this function, by either name"}
        - name: since
          in: query
          schema: {type: string}
          description: "a [time](../tasks/stability.md#periods). With it or `until`, prunes and returns come from the stability record"
        - {name: until, in: query, schema: {type: string}, description: only events before this time}
        - {name: after, in: query, schema: {type: integer, minimum: 0}, description: only events with a higher number}
        - {name: limit, in: query, schema: {type: integer, minimum: 0, maximum: 20000, default: 100}, description: the most events}
        - name: fold
          in: query
          schema: {type: integer, enum: [0, 1], default: 0}
          description: "1: only the newest event of each kind, session, direction and reason; at most 100"
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Events"}}}}
        "404": {$ref: "#/components/responses/Failure", description: there is no such link}
        default: {$ref: "#/components/responses/Failure"}

  /v1/stability:
    get:
      operationId: getStability
      summary: the federation's availability, outages and prunes of a period
      tags: [bridge]
      x-forwarded-by-siblings: true
      parameters:
        - {name: since, in: query, schema: {type: string}, description: "a [time](../tasks/stability.md#periods); by default 24 hours before the end"}
        - {name: until, in: query, schema: {type: string}, description: "the end; by default now"}
        - {$ref: "#/components/parameters/link"}
        - {name: function, in: query, schema: {type: string}, description: "only this function, by either name. Its outages then include those of its link"}
        - name: functions
          in: query
          schema: {type: string, enum: [notable, all, none], default: notable}
          description: which functions are listed. A notable one is in use, or has an outage of its own
        - name: worst
          in: query
          schema: {type: integer, minimum: 0, maximum: 100, default: 0}
          description: "list only so many functions of each link: those in use first, then by downtime. 0: all, in no order"
        - {name: limit, in: query, schema: {type: integer, minimum: 0, maximum: 16384, default: 1000}, description: the most outages of each link and function}
        - {name: bars, in: query, schema: {type: integer, minimum: 0, maximum: 400, default: 0}, description: divide the period into so many parts}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Stability"}}}}
        "404": {$ref: "#/components/responses/Failure", description: there is no such link}
        default: {$ref: "#/components/responses/Failure"}

  /v1/stability/record:
    get:
      operationId: getStabilityRecord
      summary: what is new in the stability record, for siblings
      tags: [bridge]
      x-forwarded-by-siblings: true
      parameters:
        - {name: process, in: query, schema: {type: integer, minimum: 0}, description: "of the previous answer; with another value, the record is sent from its start"}
        - {name: after, in: query, schema: {type: integer, minimum: 0}, description: of the previous answer}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/StabilityRecord"}}}}
        default: {$ref: "#/components/responses/Failure"}

  /v1/findings:
    get:
      operationId: getFindings
      summary: what is wrong, on all siblings
      tags: [bridge]
      parameters:
        - name: fresh
          in: query
          schema: {type: integer, enum: [0, 1], default: 0}
          description: "1: evaluate this bridge now; otherwise its findings are up to 1 s old. A sibling's are as old as `/v1/siblings`"
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Findings"}}}}
        default: {$ref: "#/components/responses/Failure"}

  /v1/alerts:
    get:
      operationId: getAlerts
      summary: alerts and their webhook
      tags: [bridge]
      x-forwarded-by-siblings: true
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Alerts"}}}}
        default: {$ref: "#/components/responses/Failure"}

  /v1/silences:
    get:
      operationId: getSilences
      summary: the silences in force
      tags: [bridge]
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Silences"}}}}
        default: {$ref: "#/components/responses/Failure"}

  /v1/silences/add:
    post:
      operationId: addSilence
      summary: add a silence on all bridges
      tags: [bridge]
      security: [{token: [change]}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/SilenceRequest"}}}}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/SilenceChange"}}}}
        "404": {$ref: "#/components/responses/Failure", description: there is no such link}
        "409": {$ref: "#/components/responses/Failure", description: there are too many silences}
        default: {$ref: "#/components/responses/Failure"}

  /v1/silences/end:
    post:
      operationId: endSilence
      summary: end a silence
      tags: [bridge]
      security: [{token: [change]}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/SilenceEndRequest"}}}}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/SilenceChange"}}}}
        "404": {$ref: "#/components/responses/Failure", description: there is no such silence}
        default: {$ref: "#/components/responses/Failure"}

  /v1/unshares:
    get:
      operationId: getUnshares
      summary: the stored unshares
      tags: [bridge]
      x-forwarded-by-siblings: true
      externalDocs: {url: "../tasks/policy.md#stop-sharing"}
      parameters:
        - {name: overruled, in: query, schema: {type: integer, enum: [0, 1], default: 0}, description: "1: add `overruled`"}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Unshares"}}}}
        default: {$ref: "#/components/responses/Failure"}

  /v1/unshares/preview:
    post:
      operationId: previewUnshares
      summary: the effect of a change of the unshares
      tags: [bridge]
      security: [{token: [change]}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/UnshareRequest"}}}}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/UnshareEffect"}}}}
        "409": {$ref: "#/components/responses/Failure", description: too many unshares would hold}
        default: {$ref: "#/components/responses/Failure"}

  /v1/unshares/change:
    post:
      operationId: changeUnshares
      summary: add or lift unshares on all bridges
      tags: [bridge]
      security: [{token: [change]}]
      x-forwarded-by-siblings: true
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/UnshareRequest"}}}}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/UnshareChange"}}}}
        "409": {$ref: "#/components/responses/Failure", description: "the guard refuses it, or too many unshares would hold"}
        default: {$ref: "#/components/responses/Failure"}

  /v1/policy:
    get:
      operationId: getPolicies
      summary: the policies in use, and their last change
      tags: [bridge]
      x-forwarded-by-siblings: true
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Policies"}}}}
        default: {$ref: "#/components/responses/Failure"}

  /v1/policy/versions:
    get:
      operationId: getPolicyVersions
      summary: earlier versions
      tags: [bridge]
      parameters:
        - {name: changes, in: query, schema: {type: integer, minimum: 0}, description: the version that gets `keys`}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/PolicyVersions"}}}}
        default: {$ref: "#/components/responses/Failure"}

  /v1/policy/differences:
    get:
      operationId: getPolicyDifferences
      summary: the effect of the last change
      tags: [bridge]
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/PolicyDifferences"}}}}
        default: {$ref: "#/components/responses/Failure"}

  /v1/policy/stats:
    get:
      operationId: getPolicyStats
      summary: the hits of each rule
      tags: [bridge]
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/PolicyStats"}}}}
        default: {$ref: "#/components/responses/Failure"}

  /v1/policy/rules:
    get:
      operationId: getPolicyRules
      summary: the rules of a link
      tags: [bridge]
      x-forwarded-by-siblings: true
      parameters:
        - {name: link, in: query, required: true, schema: {type: string}, description: the link}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/PolicyRules"}}}}
        "404": {$ref: "#/components/responses/Failure", description: there is no such link}
        default: {$ref: "#/components/responses/Failure"}

  /v1/policy/source:
    get:
      operationId: getPolicySource
      summary: the text of a link's policy
      tags: [bridge]
      x-forwarded-by-siblings: true
      parameters:
        - {name: link, in: query, schema: {type: string}, description: the link; required if there are several}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/PolicySource"}}}}
        "404": {$ref: "#/components/responses/Failure", description: there is no such link}
        default: {$ref: "#/components/responses/Failure"}

  /v1/policy/explain:
    get:
      operationId: explain
      summary: why a name passes or not
      tags: [bridge]
      description: One of `function`, `topic` and `service` is required.
      parameters:
        - {name: link, in: query, required: true, schema: {type: string}, description: the link}
        - {name: direction, in: query, required: true, schema: {type: string, enum: [export, import]}, description: the direction}
        - {name: function, in: query, schema: {type: string}, description: a function's name before or after renaming}
        - {name: topic, in: query, schema: {type: string}, description: a topic}
        - {name: service, in: query, schema: {type: string}, description: a service's name}
        - {name: origin, in: query, schema: {type: string}, description: "topic, service: [another origin](mpregctl.md#explain)"}
        - {name: path, in: query, schema: {type: string}, description: "topic, service: federations with commas between, the origin first"}
        - name: assume
          in: query
          schema: {type: integer, enum: [0, 1], default: 0}
          description: "1: evaluate a function that nobody offers as version 1.0.0 without tags, with the state `absent`"
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Explanations"}}}}
        "404": {$ref: "#/components/responses/Failure", description: there is no such link or function}
        default: {$ref: "#/components/responses/Failure"}

  /v1/policy/diff:
    post:
      operationId: comparePolicies
      summary: compare policies with those in use
      tags: [bridge]
      security: [{token: [change]}]
      parameters:
        - {$ref: "#/components/parameters/turn"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/PolicyFiles"}}}}
      responses:
        "202": {description: Accepted, content: {application/json: {schema: {$ref: "#/components/schemas/PolicyChange"}}}}
        "409": {$ref: "#/components/responses/Failure", description: another change is under way}
        default: {$ref: "#/components/responses/Failure"}

  /v1/policy/apply:
    post:
      operationId: applyPolicies
      summary: put policies into use
      tags: [bridge]
      security: [{token: [change]}]
      parameters:
        - {$ref: "#/components/parameters/turn"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/PolicyFiles"}}}}
      responses:
        "202": {description: Accepted, content: {application/json: {schema: {$ref: "#/components/schemas/PolicyChange"}}}}
        "409": {$ref: "#/components/responses/Failure", description: another change is under way}
        default: {$ref: "#/components/responses/Failure"}

  /v1/policy/shadow:
    post:
      operationId: shadowPolicies
      summary: keep comparing policies with those in use, or stop that
      tags: [bridge]
      security: [{token: [change]}]
      parameters:
        - {$ref: "#/components/parameters/turn"}
      requestBody:
        required: true
        content:
          application/json: {schema: {anyOf: [{$ref: "#/components/schemas/PolicyFiles"}, {$ref: "#/components/schemas/ShadowEnd"}]}}
      responses:
        "200": {description: the shadow has ended, content: {application/json: {schema: {$ref: "#/components/schemas/PolicyChange"}}}}
        "202": {description: Accepted, content: {application/json: {schema: {$ref: "#/components/schemas/PolicyChange"}}}}
        "409": {$ref: "#/components/responses/Failure", description: another change is under way}
        default: {$ref: "#/components/responses/Failure"}

  /v1/policy/reload:
    post:
      operationId: reloadPolicies
      summary: load the policy files again
      tags: [bridge]
      security: [{token: [change]}]
      parameters:
        - {$ref: "#/components/parameters/turn"}
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/PolicyRequest"}}}}
      responses:
        "202": {description: Accepted, content: {application/json: {schema: {$ref: "#/components/schemas/PolicyChange"}}}}
        "409": {$ref: "#/components/responses/Failure", description: another change is under way}
        default: {$ref: "#/components/responses/Failure"}

  /v1/policy/confirm:
    post:
      operationId: confirmPolicies
      summary: keep a change that waits for confirmation
      tags: [bridge]
      security: [{token: [change]}]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/Author"}}}}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/PolicyChange"}}}}
        "409": {$ref: "#/components/responses/Failure", description: no change waits}
        default: {$ref: "#/components/responses/Failure"}

  /v1/policy/rollback:
    post:
      operationId: rollBackPolicies
      summary: return to an earlier version
      tags: [bridge]
      security: [{token: [change]}]
      parameters:
        - {$ref: "#/components/parameters/turn"}
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/RollbackRequest"}}}}
      responses:
        "202": {description: Accepted, content: {application/json: {schema: {$ref: "#/components/schemas/PolicyChange"}}}}
        "404": {$ref: "#/components/responses/Failure", description: there is no such version}
        "409": {$ref: "#/components/responses/Failure", description: another change is under way}
        default: {$ref: "#/components/responses/Failure"}

  /v1/audit:
    get:
      operationId: getAudit
      summary: who changed what
      tags: [bridge]
      description: Only the role `change` sees the difference and reason of a `reload`.
      parameters:
        - {name: since, in: query, schema: {type: string}, description: "a duration such as `7d`, or a past date or time"}
        - {name: before, in: query, schema: {type: integer, minimum: 0}, description: only records with a lower number}
        - {name: limit, in: query, schema: {type: integer, minimum: 0, maximum: 1000, default: 100}, description: the most records}
      responses:
        "200":
          description: the error if the database cannot be read
          content: {application/json: {schema: {anyOf: [{$ref: "#/components/schemas/Audit"}, {$ref: "#/components/schemas/Error"}]}}}
        "409": {$ref: "#/components/responses/Failure", description: the bridge has no `state_dir`}
        default: {$ref: "#/components/responses/Failure"}

  /v1/audit/verify:
    get:
      operationId: verifyAudit
      summary: whether the audit is intact
      tags: [bridge]
      parameters:
        - {name: hash, in: query, schema: {type: string}, description: a hash that the chain must contain}
      responses:
        "200":
          description: the error if the database cannot be read
          content: {application/json: {schema: {anyOf: [{$ref: "#/components/schemas/AuditCheck"}, {$ref: "#/components/schemas/Error"}]}}}
        "409": {$ref: "#/components/responses/Failure", description: the bridge has no `state_dir`}
        default: {$ref: "#/components/responses/Failure"}

  /v1/usage:
    get:
      operationId: getUsage
      summary: stored sums of calls and publications
      tags: [bridge]
      x-forwarded-by-siblings: true
      parameters:
        - name: since
          in: query
          schema: {type: string}
          description: a duration, date or time, rounded down to the hour; by default 24 hours before the end
        - {name: until, in: query, schema: {type: string}, description: "the end, in the same form; by default now"}
        - {name: link, in: query, schema: {type: string}, description: only this link or session}
        - {name: limit, in: query, schema: {type: integer, minimum: 0, maximum: 50000, default: 1000}, description: the most functions}
        - name: details
          in: query
          schema: {type: integer, enum: [0, 1], default: 0}
          description: "1: a row for each route, with both names, rule and attributes"
        - {$ref: "#/components/parameters/view"}
      responses:
        "200":
          description: the error if the database cannot be read
          content: {application/json: {schema: {anyOf: [{$ref: "#/components/schemas/Usage"}, {$ref: "#/components/schemas/Error"}]}}}
        "409": {$ref: "#/components/responses/Failure", description: the bridge has no `state_dir`}
        default: {$ref: "#/components/responses/Failure"}

  /v1/usage/recent:
    get:
      operationId: getRecentUsage
      summary: this bridge's calls of the last minutes
      tags: [bridge]
      x-forwarded-by-siblings: true
      parameters:
        - name: details
          in: query
          schema: {type: integer, enum: [0, 1], default: 1}
          description: "1: a row for each route. 0: a row for each function"
        - {$ref: "#/components/parameters/view"}
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/RecentUsage"}}}}
        default: {$ref: "#/components/responses/Failure"}

  /v1/ledger:
    get:
      operationId: getLedger
      summary: success, latency and errors of recent calls, on all siblings
      tags: [bridge]
      x-forwarded-by-siblings: true
      parameters:
        - {name: federation, in: query, schema: {type: string}, description: only this partner}
        - {name: link, in: query, schema: {type: string}, description: only the partner of this link}
        - {name: limit, in: query, schema: {type: integer, minimum: 0, maximum: 1000, default: 200}, description: the most rows}
        - {name: siblings, in: query, schema: {type: integer, enum: [0, 1], default: 1}, description: "0: only this bridge"}
      responses:
        "200":
          description: OK
          content: {application/json: {schema: {anyOf: [{$ref: "#/components/schemas/Ledger"}, {$ref: "#/components/schemas/LedgerPart"}]}}}
        "404": {$ref: "#/components/responses/Failure", description: there is no such link}
        default: {$ref: "#/components/responses/Failure"}

  /endpoints:
    get:
      operationId: monitorEndpoints
      summary: the list of monitoring pages
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [endpoints, total_endpoints]
                properties:
                  endpoints: {type: array, items: {$ref: "#/components/schemas/MonitorEndpoint"}, description: the pages}
                  total_endpoints: {type: integer, description: their number}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /live:
    get:
      operationId: monitorLive
      summary: the same as `/healthz`
      tags: [bridge, node, monitoring]
      security: []
      responses:
        "200": {description: OK, content: {text/plain: {}}}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /ready:
    get:
      operationId: monitorReady
      summary: the same as `/readyz`
      tags: [bridge, node, monitoring]
      security: []
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/Readiness"}}}}
        "503": {description: not ready, content: {application/json: {schema: {$ref: "#/components/schemas/Readiness"}}}}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /health:
    get:
      operationId: monitorHealth
      summary: the health of all clusters together
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [federation_health]
                properties:
                  findings: {type: array, items: {$ref: "#/components/schemas/MonitorAlert"}, description: warnings and failures}
                  workers: {type: array, items: {$ref: "#/components/schemas/WorkerProcess"}, description: the processes of a node's workers}
                  federation_health:
                    description: the health of all clusters together
                    type: object
                    required: [overall_status, health_score, total_clusters, healthy_clusters, degraded_clusters, critical_clusters,
                      unavailable_clusters, last_updated, connection_health, performance]
                    properties:
                      overall_status: {$ref: "#/components/schemas/MonitorHealth", description: its health}
                      health_score: {type: [number, "null"], description: "the share of 5 minutes in which connections were up, 0 to 1"}
                      total_clusters: {type: integer, description: the number of clusters}
                      healthy_clusters: {type: integer, description: healthy clusters}
                      degraded_clusters: {type: integer, description: degraded clusters}
                      critical_clusters: {type: integer, description: critical clusters}
                      unavailable_clusters: {type: integer, description: unavailable clusters}
                      last_updated: {type: [number, "null"], description: the time of the answer}
                      connection_health:
                        description: connections
                        type: object
                        required: [total_connections, active_connections, success_rate_percent]
                        properties:
                          total_connections: {type: integer, description: all connections}
                          active_connections: {type: integer, description: connections that are up}
                          success_rate_percent: {type: [number, "null"], description: the share that is up}
                      performance:
                        description: calls
                        type: object
                        required: [cross_cluster_latency_p95_ms, federation_mode]
                        properties:
                          cross_cluster_latency_p95_ms: {type: [number, "null"], description: the 95th percentile of durations}
                          federation_mode: {type: string, description: which other clusters are let in}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /health/summary:
    get:
      operationId: monitorHealthSummary
      summary: overall health, with each cluster
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [health_summary]
                properties:
                  health_summary:
                    description: overall health, with each cluster
                    type: object
                    required: [cluster_details, cluster_counts, overall, connections]
                    properties:
                      cluster_details:
                        description: clusters by id
                        type: object
                        additionalProperties: {$ref: "#/components/schemas/MonitorCluster"}
                      cluster_counts:
                        description: clusters by health, and their `total`
                        type: object
                        additionalProperties: {type: integer}
                      overall:
                        description: all clusters together
                        type: object
                        required: [health_score, status, federation_mode]
                        properties:
                          health_score: {type: [number, "null"], description: "the share of 5 minutes in which connections were up, 0 to 1"}
                          status: {$ref: "#/components/schemas/MonitorHealth", description: its health}
                          federation_mode: {type: string, description: which other clusters are let in}
                      connections:
                        description: connections
                        type: object
                        required: [total, active, success_rate_percent]
                        properties:
                          total: {type: integer, description: all}
                          active: {type: integer, description: those that are up}
                          success_rate_percent: {type: [number, "null"], description: their share}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /health/clusters:
    get:
      operationId: monitorHealthClusters
      summary: the health of each cluster
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [clusters, total_clusters]
                properties:
                  clusters: {type: object, additionalProperties: {$ref: "#/components/schemas/MonitorCluster"}, description: clusters by id}
                  total_clusters: {type: integer, description: the number of clusters}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /health/clusters/{cluster_id}:
    get:
      operationId: monitorHealthCluster
      summary: the health of one cluster
      tags: [bridge, node, monitoring]
      parameters:
        - {name: cluster_id, in: path, required: true, schema: {type: string}, description: the cluster}
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [cluster]
                properties:
                  cluster: {$ref: "#/components/schemas/MonitorCluster", description: "a cluster; on a bridge, a federation"}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /metrics/performance:
    get:
      operationId: monitorMetricsPerformance
      summary: rate, durations and failures of calls
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [performance]
                properties:
                  performance:
                    description: rate, durations and failures of calls
                    type: object
                    required: [trend, topology, throughput, latency, reliability]
                    properties:
                      trend: {$ref: "#/components/schemas/MonitorTrend", description: of the latency}
                      topology: {$ref: "#/components/schemas/MonitorRanking", description: the other clusters}
                      throughput:
                        description: the rate
                        type: object
                        required: [requests_per_second]
                        properties:
                          requests_per_second: {type: number, description: the rate of operations}
                      latency:
                        description: durations
                        type: object
                        required: [average_ms, p95_ms, p99_ms]
                        properties:
                          average_ms: {type: [number, "null"], description: the mean}
                          p95_ms: {type: [number, "null"], description: the 95th percentile}
                          p99_ms: {type: [number, "null"], description: the 99th percentile}
                      reliability:
                        description: failures
                        type: object
                        required: [error_rate_percent, federation_efficiency_score]
                        properties:
                          error_rate_percent: {type: number, description: the share that failed}
                          federation_efficiency_score: {type: [number, "null"], description: "the share of connections that are up, 0 to 1"}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /metrics/connections:
    get:
      operationId: monitorMetricsConnections
      summary: connections by cluster
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [connections]
                properties:
                  connections:
                    description: connections by cluster
                    type: object
                    required: [total_connections, active_connections, connection_success_rate, average_connection_latency_ms,
                      connections_by_cluster]
                    properties:
                      total_connections: {type: integer, description: all connections}
                      active_connections: {type: integer, description: connections that are up}
                      connection_success_rate: {type: [number, "null"], description: the percentage that is up}
                      average_connection_latency_ms: {type: [number, "null"], description: the mean round trip}
                      connections_by_cluster: {type: object, additionalProperties: {type: integer}, description: connections by cluster}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /metrics/timeseries:
    get:
      operationId: monitorMetricsTimeseries
      summary: one figure over time
      tags: [bridge, node, monitoring]
      parameters:
        - name: metric
          in: query
          schema: {type: string, default: health_score}
          description: >-
            also `latency_ms`, `cross_cluster_latency_ms`, `requests_per_second`, `error_rate_percent` or `active_connections`;
            another name has no data
        - {name: duration, in: query, schema: {type: integer, minimum: 1, maximum: 24, default: 1}, description: hours}
        - name: resolution
          in: query
          schema: {type: integer, minimum: 1, maximum: 1440, default: 1}
          description: minutes for each point
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [metric, duration_hours, resolution_minutes, data_points, data]
                properties:
                  metric: {type: string, description: the figure}
                  duration_hours: {type: integer, description: the period}
                  resolution_minutes: {type: integer, description: the step}
                  data_points: {type: integer, description: the number of points}
                  data: {type: array, items: {type: array, items: {type: number}}, description: pairs of time and value}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /metrics/unified:
    get:
      operationId: monitorMetricsUnified
      summary: the figures of all systems
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [unified_metrics]
                properties:
                  unified_metrics:
                    description: the figures of all systems
                    type: object
                    required: [rpc, pubsub, queue, cache, federation, transport_health_snapshots, overall_health, overall_health_status,
                      overall_health_score, collection_info, correlation_metrics, performance_summary]
                    properties:
                      rpc: {anyOf: [{$ref: "#/components/schemas/MonitorSystem"}, {type: "null"}], description: a node's requests}
                      pubsub: {anyOf: [{$ref: "#/components/schemas/MonitorSystem"}, {type: "null"}], description: a node's topics}
                      queue: {anyOf: [{$ref: "#/components/schemas/MonitorSystem"}, {type: "null"}], description: "null"}
                      cache: {anyOf: [{$ref: "#/components/schemas/MonitorSystem"}, {type: "null"}], description: "null"}
                      federation: {anyOf: [{$ref: "#/components/schemas/MonitorSystem"}, {type: "null"}], description: a bridge's calls}
                      transport_health_snapshots:
                        description: connections by their remote end
                        type: object
                        additionalProperties: {$ref: "#/components/schemas/MonitorTransport"}
                      overall_health:
                        description: the health of all clusters together, counted as one system
                        $ref: "#/components/schemas/MonitorOverall"
                      overall_health_status: {$ref: "#/components/schemas/MonitorHealth", description: its health}
                      overall_health_score:
                        description: the share of 5 minutes in which connections were up, 0 to 1
                        type: [number, "null"]
                      collection_info: {$ref: "#/components/schemas/MonitorCollection", description: the making of the answer}
                      correlation_metrics:
                        description: calls between clusters
                        type: object
                        allOf: [{$ref: "#/components/schemas/MonitorCorrelation"}]
                        required: [rpc_to_pubsub_events, rpc_to_queue_events, rpc_to_cache_events, pubsub_to_queue_events,
                          pubsub_to_cache_events, queue_to_cache_events, circuit_breaker_events, end_to_end_latency_p95_ms]
                        properties:
                          rpc_to_pubsub_events: {type: integer, description: "not measured: 0"}
                          rpc_to_queue_events: {type: integer, description: "not measured: 0"}
                          rpc_to_cache_events: {type: integer, description: "not measured: 0"}
                          pubsub_to_queue_events: {type: integer, description: "not measured: 0"}
                          pubsub_to_cache_events: {type: integer, description: "not measured: 0"}
                          queue_to_cache_events: {type: integer, description: "not measured: 0"}
                          circuit_breaker_events: {type: integer, description: breakers that have opened}
                          end_to_end_latency_p95_ms: {type: number, description: the 95th percentile of durations}
                      performance_summary:
                        description: all operations
                        type: object
                        required: [total_requests_per_second, average_cross_system_latency_ms, total_active_correlations]
                        properties:
                          total_requests_per_second: {type: number, description: their rate}
                          average_cross_system_latency_ms: {type: number, description: their mean duration}
                          total_active_correlations: {type: integer, description: "not measured: 0"}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /metrics/rpc:
    get:
      operationId: monitorMetricsRpc
      summary: requests of clients
      tags: [bridge, node, monitoring]
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/MonitorSystemPage"}}}}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /metrics/pubsub:
    get:
      operationId: monitorMetricsPubsub
      summary: topics
      tags: [bridge, node, monitoring]
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/MonitorSystemPage"}}}}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /metrics/queue:
    get:
      operationId: monitorMetricsQueue
      summary: queues, which these programs lack
      tags: [bridge, node, monitoring]
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/MonitorSystemPage"}}}}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /metrics/cache:
    get:
      operationId: monitorMetricsCache
      summary: MPREG's caches, which these programs lack
      tags: [bridge, node, monitoring]
      responses:
        "200": {description: OK, content: {application/json: {schema: {$ref: "#/components/schemas/MonitorSystemPage"}}}}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /metrics/prometheus:
    get:
      operationId: monitorMetricsPrometheus
      summary: the text of `/metrics`
      tags: [bridge, node, monitoring]
      responses:
        "200": {description: OK, content: {text/plain: {}}}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /metrics/transport:
    get:
      operationId: monitorMetricsTransport
      summary: the health of each connection
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [transport_health_snapshots, correlation_results]
                properties:
                  transport_health_snapshots:
                    description: connections by their remote end
                    type: object
                    additionalProperties: {$ref: "#/components/schemas/MonitorTransport"}
                  correlation_results: {type: array, items: {}, description: "not measured: empty"}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /metrics/persistence:
    get:
      operationId: monitorMetricsPersistence
      summary: snapshots, which these programs lack
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [persistence_snapshots]
                properties:
                  persistence_snapshots: {$ref: "#/components/schemas/MonitorAbsent", description: a part of MPREG that these programs lack}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /dns/metrics:
    get:
      operationId: monitorDnsMetrics
      summary: the DNS gateway, which these programs lack
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [dns_gateway]
                properties:
                  dns_gateway: {$ref: "#/components/schemas/MonitorAbsent", description: a part of MPREG that these programs lack}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /transport/endpoints:
    get:
      operationId: monitorTransportEndpoints
      summary: the ports that the program listens on
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [transport_endpoints]
                properties:
                  transport_endpoints:
                    description: the ports that the program listens on
                    type: object
                    required: [last_updated, assignments]
                    properties:
                      last_updated: {type: [number, "null"], description: the program's start}
                      assignments:
                        description: each port
                        type: array
                        items:
                          type: object
                          required: [connection_type, protocol, host, port, endpoint]
                          properties:
                            connection_type: {type: string, description: its purpose}
                            protocol: {type: string, description: its scheme}
                            host: {type: string, description: its address}
                            port: {type: integer, description: its number}
                            endpoint: {type: string, description: its URL}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /discovery/summary:
    get:
      operationId: monitorDiscoverySummary
      summary: the export of summaries; a bridge lacks the optional fields
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [summary_export]
                properties:
                  summary_export:
                    description: the export of summaries; a bridge lacks the optional fields
                    type: object
                    allOf: [{$ref: "#/components/schemas/MonitorPart"}]
                    required: [exports_total, summaries_exported, last_export_count, last_export_namespaces, per_namespace]
                    properties:
                      exports_total: {type: integer, description: rounds of export}
                      summaries_exported: {type: integer, description: summaries in those rounds}
                      last_export_count: {type: integer, description: summaries in the last round}
                      last_export_at: {type: number, description: the time of the last round}
                      last_export_namespaces: {type: array, items: {type: string}, description: the namespaces of the last round}
                      interval_seconds: {type: number, description: the key `interval`}
                      export_scope: {type: [string, "null"], description: the key `scope`}
                      hold_down_seconds: {type: number, description: the key `hold_down`}
                      store_forward_seconds: {type: number, description: the key `backlog`}
                      store_forward_max_messages: {type: integer, description: the key `backlog_messages`}
                      store_forward_queued: {type: integer, description: messages in the backlog}
                      configured_namespaces: {type: array, items: {type: string}, description: the key `namespaces`}
                      hold_downs_total: {type: integer, description: how often `hold_down` has applied}
                      per_namespace:
                        description: each namespace
                        type: array
                        items:
                          type: object
                          required: [namespace, exports_total, summaries_exported, last_export_at, last_export_count]
                          properties:
                            namespace: {type: string, description: its name}
                            exports_total: {type: integer, description: rounds of export}
                            summaries_exported: {type: integer, description: summaries in those rounds}
                            last_export_at: {type: number, description: the time of the last round}
                            last_export_count: {type: integer, description: summaries in the last round}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /discovery/cache:
    get:
      operationId: monitorDiscoveryCache
      summary: the caches of resolvers
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [resolver_cache, summary_cache]
                properties:
                  resolver_cache:
                    description: disabled in these programs
                    type: object
                    allOf: [{$ref: "#/components/schemas/MonitorPart"}]
                    required: [namespaces, entry_counts]
                    properties:
                      namespaces: {type: array, items: {type: string}, description: empty}
                      entry_counts: {type: object, additionalProperties: {type: integer}, description: "0 for each kind"}
                  summary_cache:
                    description: a node's received summaries
                    type: object
                    allOf: [{$ref: "#/components/schemas/MonitorPart"}]
                    required: [namespaces, entry_counts]
                    properties:
                      namespaces: {type: array, items: {type: string}, description: the configured namespaces}
                      entry_counts: {type: object, additionalProperties: {type: integer}, description: the number of `summaries`}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /discovery/policy:
    get:
      operationId: monitorDiscoveryPolicy
      summary: the policy of namespaces
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [policy]
                properties:
                  policy:
                    description: the policy of namespaces
                    type: object
                    allOf: [{$ref: "#/components/schemas/MonitorPart"}]
                    required: [default_allow, rule_count, rules, audit_entries, audit_total, access_entries, access_total]
                    properties:
                      default_allow: {type: boolean, description: whether a namespace without a rule is visible}
                      rule_count: {type: integer, description: the number of rules}
                      rules:
                        description: the rules, in the form of MPREG's namespace commands
                        type: array
                        items: {type: object, additionalProperties: {}}
                      audit_entries:
                        description: the last changes, in MPREG's form
                        type: array
                        items: {type: object, additionalProperties: {}}
                      audit_total: {type: integer, description: recorded changes}
                      access_entries:
                        description: the last refusals, in MPREG's form
                        type: array
                        items: {type: object, additionalProperties: {}}
                      access_total: {type: integer, description: recorded refusals}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /discovery/lag:
    get:
      operationId: monitorDiscoveryLag
      summary: the age of exported summaries
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [lag]
                properties:
                  lag:
                    description: the age of exported summaries
                    type: object
                    required: [generated_at, resolver_enabled, summary_export_enabled]
                    properties:
                      generated_at: {type: [number, "null"], description: the time of the answer}
                      resolver_enabled: {type: boolean, description: "false"}
                      summary_export_enabled: {type: boolean, description: whether summaries are exported}
                      last_summary_export_at: {type: number, description: the time of the last round}
                      summary_export_lag_seconds: {type: number, description: its age}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /topology:
    get:
      operationId: monitorTopology
      summary: members, clusters and their connections
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [topology]
                properties:
                  topology:
                    description: members, clusters and their connections
                    type: object
                    required: [nodes, snapshot_timestamp, edges, clusters, summary]
                    properties:
                      nodes: {type: array, items: {$ref: "#/components/schemas/MonitorNode"}, description: the members}
                      snapshot_timestamp: {type: [number, "null"], description: the time of the answer}
                      edges:
                        description: connections between clusters
                        type: array
                        items:
                          type: object
                          required: [source, target, status, latency_ms]
                          properties:
                            source: {type: string, description: one cluster}
                            target: {type: string, description: the other}
                            status: {anyOf: [{$ref: "#/components/schemas/MonitorHealth"}, {type: "null"}], description: its health}
                            latency_ms: {type: [number, "null"], description: the round trip}
                      clusters:
                        description: clusters by id
                        type: object
                        additionalProperties:
                          type: object
                          required: [cluster_id, node_count, health_score, status]
                          properties:
                            cluster_id: {type: string, description: the cluster's id}
                            node_count: {type: integer, description: its members}
                            health_score:
                              description: the share of 5 minutes in which connections were up, 0 to 1
                              type: [number, "null"]
                            status: {anyOf: [{$ref: "#/components/schemas/MonitorHealth"}, {type: "null"}], description: its health}
                      summary:
                        description: the whole graph
                        type: object
                        required: [total_nodes, total_edges, graph_diameter, clustering_coefficient]
                        properties:
                          total_nodes: {type: integer, description: its members}
                          total_edges: {type: integer, description: its connections}
                          graph_diameter: {type: integer, description: the greatest distance}
                          clustering_coefficient: {type: [number, "null"], description: how far neighbours are connected with each other}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /topology/graph:
    get:
      operationId: monitorTopologyGraph
      summary: the members, for a drawing
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [status, visualization_ready, graph_data]
                properties:
                  status: {type: string, description: "`ok`"}
                  visualization_ready: {type: boolean, description: "true"}
                  graph_data:
                    description: the members, for a drawing
                    type: object
                    required: [nodes, edges, timestamp]
                    properties:
                      nodes: {type: array, items: {$ref: "#/components/schemas/MonitorNode"}, description: the members}
                      edges: {type: integer, description: connections between clusters}
                      timestamp: {type: [number, "null"], description: the time of the answer}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /topology/paths:
    get:
      operationId: monitorTopologyPaths
      summary: paths between clusters
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [routing_paths]
                properties:
                  routing_paths:
                    description: paths between clusters
                    type: object
                    required: [total_paths, average_path_length, path_efficiency, redundant_paths]
                    properties:
                      total_paths: {type: integer, description: known paths}
                      average_path_length: {type: number, description: their mean length}
                      path_efficiency: {type: [number, "null"], description: the shortest lengths in percent of all}
                      redundant_paths: {type: integer, description: paths beyond the first to each cluster}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /topology/analysis:
    get:
      operationId: monitorTopologyAnalysis
      summary: what the topology lacks
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [analysis]
                properties:
                  analysis:
                    description: what the topology lacks
                    type: object
                    required: [cluster_connectivity, network_health, topology_score, recommendations]
                    properties:
                      cluster_connectivity: {type: array, items: {$ref: "#/components/schemas/MonitorNode"}, description: the members}
                      network_health: {$ref: "#/components/schemas/MonitorHealth", description: its health}
                      topology_score: {type: [number, "null"], description: the percentage of clusters with a second path}
                      recommendations: {type: array, items: {type: string}, description: what to do}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /performance:
    get:
      operationId: monitorPerformance
      summary: a summary of calls
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [performance_summary]
                properties:
                  performance_summary:
                    description: a summary of calls
                    type: object
                    allOf: [{$ref: "#/components/schemas/MonitorCalls"}, {$ref: "#/components/schemas/MonitorRanking"}]
                    required: [p99_latency_ms, federation_efficiency_score, recent_performance_trend]
                    properties:
                      p99_latency_ms: {type: [number, "null"], description: the 99th percentile of durations}
                      federation_efficiency_score: {type: [number, "null"], description: "the share of connections that are up, 0 to 1"}
                      recent_performance_trend: {$ref: "#/components/schemas/MonitorTrend", description: of the latency}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /performance/bottlenecks:
    get:
      operationId: monitorPerformanceBottlenecks
      summary: what slows calls down
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [bottlenecks]
                properties:
                  bottlenecks:
                    description: what slows calls down
                    type: object
                    required: [cpu_bottlenecks, memory_bottlenecks, network_bottlenecks, federation_bottlenecks]
                    properties:
                      cpu_bottlenecks: {type: array, items: {$ref: "#/components/schemas/MonitorAlert"}, description: of the event loop}
                      memory_bottlenecks: {type: array, items: {$ref: "#/components/schemas/MonitorAlert"}, description: of `memory_max`}
                      network_bottlenecks: {type: array, items: {$ref: "#/components/schemas/MonitorAlert"}, description: of connections}
                      federation_bottlenecks:
                        description: the alerts that fire
                        type: array
                        items: {$ref: "#/components/schemas/MonitorAlert"}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /performance/trends:
    get:
      operationId: monitorPerformanceTrends
      summary: whether figures rise or fall
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [trends]
                properties:
                  trends:
                    description: whether figures rise or fall
                    type: object
                    required: [latency_trend, throughput_trend, error_rate_trend, resource_utilization_trend]
                    properties:
                      latency_trend: {$ref: "#/components/schemas/MonitorTrend", description: of durations}
                      throughput_trend: {$ref: "#/components/schemas/MonitorTrend", description: of the rate}
                      error_rate_trend: {$ref: "#/components/schemas/MonitorTrend", description: of failures}
                      resource_utilization_trend: {$ref: "#/components/schemas/MonitorTrend", description: of connections}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /performance/clusters/{cluster_id}:
    get:
      operationId: monitorPerformanceCluster
      summary: the calls to one cluster
      tags: [bridge, node, monitoring]
      parameters:
        - {name: cluster_id, in: path, required: true, schema: {type: string}, description: the cluster}
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [cluster_id, performance]
                properties:
                  cluster_id: {type: string, description: the cluster's id}
                  performance:
                    description: the calls to one cluster
                    type: object
                    required: [cpu_usage, memory_usage, network_latency, federation_health, success_rate_percent, active_connections]
                    properties:
                      cpu_usage: {type: [number, "null"], description: "our own cluster: percent of one core"}
                      memory_usage: {type: [number, "null"], description: "our own cluster: percent of `memory_max`"}
                      network_latency: {type: [number, "null"], description: the round trip in milliseconds}
                      federation_health: {$ref: "#/components/schemas/MonitorHealth", description: its health}
                      success_rate_percent: {type: [number, "null"], description: the share of calls that succeeded}
                      active_connections: {type: integer, description: connections that are up}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /alerts:
    get:
      operationId: monitorAlerts
      summary: the alerts that fire
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [active_alerts, alert_count, severity_breakdown]
                properties:
                  active_alerts: {type: array, items: {$ref: "#/components/schemas/MonitorAlert"}, description: the alerts}
                  alert_count: {type: integer, description: their number}
                  severity_breakdown: {type: object, additionalProperties: {type: integer}, description: their number by severity}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /alerts/history:
    get:
      operationId: monitorAlertsHistory
      summary: the alerts that have fired
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [alert_history, total_alerts]
                properties:
                  alert_history: {type: array, items: {$ref: "#/components/schemas/MonitorAlert"}, description: the alerts}
                  total_alerts: {type: integer, description: their number}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /alerts/acknowledge:
    post:
      operationId: monitorAlertsAcknowledge
      summary: acknowledge an alert
      tags: [bridge, node, monitoring]
      security: [{token: [change]}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/MonitorAcknowledgement"}}}}
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}, {$ref: "#/components/schemas/Stored"}]
                required: [message, alert_id]
                properties:
                  message: {type: string, description: a confirmation}
                  alert_id: {type: string, description: the alert's id}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /config:
    get:
      operationId: monitorConfig
      summary: a summary of the configuration
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [configuration]
                properties:
                  configuration:
                    description: a summary of the configuration
                    type: object
                    required: [federation_mode, policies, version_info, validation]
                    properties:
                      federation_mode: {type: string, description: which other clusters are let in}
                      policies:
                        description: policies
                        type: object
                        required: [total, active, compliance_percent]
                        properties:
                          total: {type: integer, description: links}
                          active: {type: integer, description: links with a policy}
                          compliance_percent: {type: [number, "null"], description: the share of links that have a policy}
                      version_info:
                        description: the version in use
                        type: object
                        required: [configuration_version, last_update, pending_changes]
                        properties:
                          configuration_version: {type: string, description: the number of the version in use}
                          last_update: {type: [number, "null"], description: its time}
                          pending_changes: {type: integer, description: keys that wait for a restart}
                      validation:
                        description: the last reload
                        type: object
                        required: [errors]
                        properties:
                          errors: {type: array, items: {type: string}, description: its errors}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /config/policies:
    get:
      operationId: monitorConfigPolicies
      summary: the policies in use
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [policies]
                properties:
                  policies:
                    description: the policies in use
                    type: object
                    required: [federation_mode, total_policies, active_policies, compliance_percent]
                    properties:
                      federation_mode: {type: string, description: which other clusters are let in}
                      total_policies: {type: integer, description: links}
                      active_policies: {type: integer, description: links with a policy}
                      compliance_percent: {type: [number, "null"], description: the share of links that have a policy}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /config/validation:
    get:
      operationId: monitorConfigValidation
      summary: the errors of the last reload
      tags: [bridge, node, monitoring]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [validation]
                properties:
                  validation:
                    description: the errors of the last reload
                    type: object
                    required: [is_valid, errors, warnings, configuration_version]
                    properties:
                      is_valid: {type: boolean, description: whether there is no error}
                      errors: {type: array, items: {type: string}, description: the errors}
                      warnings: {type: array, items: {type: string}, description: the warnings}
                      configuration_version: {type: string, description: the number of the version in use}
        default: {$ref: "#/components/responses/MonitorFailure"}

  /routing/trace:
    get:
      operationId: monitorRoutingTrace
      summary: the routes to a cluster
      tags: [bridge, node, monitoring]
      parameters:
        - {name: destination, in: query, required: true, schema: {type: string}, description: the cluster}
        - {name: avoid, in: query, schema: {type: string}, description: "up to 64 clusters to avoid, with commas between"}
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema:
                type: object
                allOf: [{$ref: "#/components/schemas/MonitorPage"}]
                required: [destination, avoid_clusters, trace]
                properties:
                  destination: {type: string, description: the cluster}
                  avoid_clusters: {type: array, items: {type: string}, description: the avoided clusters}
                  trace:
                    description: the routes to a cluster
                    type: object
                    required: [destination, evaluated_at, avoid_clusters, candidates, selected]
                    properties:
                      destination: {$ref: "#/components/schemas/MonitorDestination", description: the end of a route}
                      evaluated_at: {type: [number, "null"], description: the time of the answer}
                      avoid_clusters: {type: array, items: {type: string}, description: the avoided clusters}
                      candidates: {type: array, items: {$ref: "#/components/schemas/MonitorRoute"}, description: the best first}
                      selected:
                        description: the best that is not avoided
                        anyOf: [{$ref: "#/components/schemas/MonitorRoute"}, {type: "null"}]
        default: {$ref: "#/components/responses/MonitorFailure"}

  /routing/link-state:
    get:
      operationId: monitorRoutingLinkState
      summary: link-state routing, which these programs lack
      tags: [bridge, node, monitoring]
      responses:
        "503": {description: the only answer, content: {application/json: {schema: {$ref: "#/components/schemas/MonitorError"}}}}
        default: {$ref: "#/components/responses/MonitorFailure"}

components:
  securitySchemes:
    token:
      description: >-
        A token of `admin.tokens` or `admin.token_file`. The role `change` includes `read`. Reading needs no token if none is
        configured, or over loopback without `admin.require_token`. With `admin.tls.ca_file`, each route that takes a token also
        needs a client certificate.
      type: http
      scheme: bearer
  parameters:
    name: {name: name, in: path, required: true, schema: {type: string}, description: "a link, or a session such as `eu~2`"}
    link: {name: link, in: query, schema: {type: string}, description: only this link}
    view:
      name: view
      in: query
      schema: {type: string, enum: [sessions, partners], default: sessions}
      description: "`partners` adds up the sessions of a link"
    turn:
      name: Mpreg-Turn
      in: header
      schema: {type: string}
      description: "a random text that [reserves the outcome](admin-api.md#changes) for this client"
  responses:
    Failure:
      description: >-
        400: a wrong parameter or body. 401: a missing or wrong token. 403: a missing role or client certificate, or no token is
        configured. 404: this program lacks the route. 405: a wrong method. 421: a foreign host name. 500: no memory. A request that
        is malformed or too large is refused in plain text.
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}, text/plain: {}}
    MonitorFailure:
      description: As Failure. A wrong parameter (400) and an unknown cluster or alert (404) have MPREG's form.
      content:
        application/json: {schema: {anyOf: [{$ref: "#/components/schemas/Error"}, {$ref: "#/components/schemas/MonitorError"}]}}
        text/plain: {}
  schemas:
    Stored:
      description: Whether the state is on disk. A bridge with [`state_dir`](state.md) ends some answers with these fields.
      type: object
      properties:
        stored: {type: boolean, description: whether all changes so far are stored}
        not_stored: {type: string, description: why they are not stored}

    Error:
      description: A request that has failed.
      type: object
      allOf: [{$ref: "#/components/schemas/Stored"}]
      required: [error]
      properties:
        error: {type: string, description: "what is wrong, and what to do"}
        retry: {type: boolean, description: "with status 409: the same request may succeed shortly"}
        lacks: {type: string, enum: [client_certificate, token_file], description: "with status 403: what the request or the configuration lacks"}
        pages: {type: array, items: {type: string}, description: "for an unknown route: the routes of this program"}

    Author:
      description: Who asks for a change.
      type: object
      properties:
        author: {type: string, description: "any text, for the [audit](audit.md); it is not verified"}

    Readiness:
      description: Whether the program can do its work.
      type: object
      required: [ready, reasons]
      properties:
        ready: {type: boolean, description: whether it is ready}
        reasons: {type: array, items: {type: string}, description: why it is not ready}

    Status:
      description: The status fields of both programs.
      type: object
      allOf: [{$ref: "#/components/schemas/Readiness"}]
      required: [program, version, started_at, uptime_seconds, reload_refused, restart_needed_keys, memory, cluster]
      properties:
        program: {type: string, enum: [mpreg-bridge, mpreg-node], description: the program that answers}
        version: {type: string, description: its version}
        started_at: {type: string, format: date-time, description: when it started}
        uptime_seconds: {type: number, description: the time since then}
        reload_refused: {type: [string, "null"], description: where or why the last reload failed}
        restart_needed_keys: {type: integer, description: how many changed keys wait for a restart}
        memory:
          description: the memory that counts against `memory_max`
          type: object
          required: [used_bytes, peak_bytes]
          properties:
            used_bytes: {type: integer, description: now}
            peak_bytes: {type: integer, description: the most since the start}
        cluster:
          description: the local cluster
          type: object
          required: [cluster_id, url, functions_known, calls_in_flight, connections, isolation_rejects, malformed_messages, has_servers,
            namespace, names, skipped, missing_seeds, nodes]
          properties:
            cluster_id: {type: string, description: its id}
            url: {type: string, description: this program's URL in the cluster}
            functions_known: {type: integer, description: "advertisements in the catalog, built-in commands included"}
            calls_in_flight: {type: integer, description: calls to other nodes without an answer}
            connections:
              description: "connections by [state](metrics.md#both-programs)"
              type: object
              additionalProperties: {type: integer}
            isolation_rejects: {type: object, additionalProperties: {type: integer}, description: "refusals of other clusters, by reason"}
            malformed_messages: {type: integer, description: messages that could not be parsed}
            has_servers: {type: boolean, description: whether an MPREG server is connected}
            namespace: {type: string, description: "the configured [namespace](../tasks/mpreg-versions.md#if-your-servers-have-another-namespace)"}
            names:
              description: whether a name without a dot gets the namespace, as with MPREG 0.3; null without a server or node
              type: [string, "null"]
              enum: [qualified, bare, null]
            skipped: {type: array, items: {$ref: "#/components/schemas/Skipped"}, description: up to 256 advertisements that cannot be read}
            more_skipped: {type: boolean, description: whether `skipped` may leave some out}
            missing_seeds:
              description: seeds that have not answered since the start
              type: array
              items:
                type: object
                required: [url, reason, failures]
                properties:
                  url: {type: string, description: the seed}
                  reason: {type: string, description: why the last dial failed}
                  turned_away: {type: boolean, description: "whether it has closed that dial without an answer, as for a wrong token"}
                  failures: {type: integer, description: failed dials}
            nodes:
              description: the other members
              type: array
              items:
                type: object
                required: [url, is_bridge, is_server, cluster_id, state, silent, dialed, inbound, status_at, lost_at, clock_offset_seconds,
                  resources, dialect, keeps_closing, is_drained, gossip_signature]
                properties:
                  url: {type: string, description: the member's URL}
                  is_bridge: {type: boolean, description: whether it is a bridge}
                  is_server: {type: boolean, description: whether it is known to be an MPREG server}
                  dialect: {type: [string, "null"], enum: ["0.1", "0.3", unknown, null], description: a server's version of MPREG}
                  keeps_closing: {type: boolean, description: "the condition of the finding `server-closes-connection`"}
                  is_drained: {type: boolean, description: "the condition of the finding `server-drained`"}
                  gossip_signature: {type: string, enum: [fits, unexpected, missing, wrong], description: "how its last gossip was signed, judged by `gossip_secret_file`"}
                  cluster_id: {type: string, description: its cluster}
                  state: {type: string, enum: [up, down], description: whether it is connected}
                  silent:
                    description: >-
                      a connected node or bridge leaves calls unanswered, or has sent no STATUS for 15 s. A silent MPREG server is
                      the finding `member-silent`
                    type: boolean
                  resources: {type: array, items: {type: string}, description: the resources that it advertises for itself}
                  dialed: {type: boolean, description: whether our connection to it is up}
                  inbound: {type: boolean, description: whether its connection to us is up}
                  status_at: {type: [string, "null"], format: date-time, description: the time of its last STATUS}
                  lost_at: {type: [string, "null"], format: date-time, description: when it was lost}
                  clock_offset_seconds: {type: [number, "null"], description: how far its clock is ahead; null while unknown}

    Skipped:
      description: "An [advertisement that cannot be read](../tasks/seeds.md#what-a-bridge-skips)."
      type: object
      required: [list, name, version, node, key, fault]
      properties:
        list: {type: string, description: "the list that it came in, such as `functions`"}
        name: {type: string, description: its name}
        version: {type: [string, "null"], description: its version}
        node: {type: string, description: the member that advertises it}
        key: {type: string, description: the key that cannot be read}
        fault: {type: string, description: what is wrong with that key}

    BridgeStatus:
      description: The status of a bridge.
      type: object
      allOf: [{$ref: "#/components/schemas/Status"}]
      required: [bridge, federation, config_digest, refused_digest, links, functions_offered, functions_stale, blocked_partners,
        block_gaps, blocks_unconfirmed_by, last_tls_alert, confinement, state]
      properties:
        bridge: {type: string, description: its name}
        federation: {type: string, description: its federation}
        verdict: {$ref: "#/components/schemas/Verdict", description: absent if memory was short when the findings were evaluated}
        config_digest:
          description: >-
            the SHA-256 of the configuration file in use; null while a policy is
            [deferred](../tasks/configuration.md#start-with-the-last-good-files)
          type: [string, "null"]
        refused_digest:
          description: the SHA-256 of the configuration file of the last reload, if that was refused; null if the file did not load
          type: [string, "null"]
        links:
          description: counts of links
          type: object
          required: [total, up, silent, suspended, refused]
          properties:
            total: {type: integer, description: configured links}
            up: {type: integer, description: "links that are up, also silent ones"}
            silent: {type: integer, description: links whose partner does not answer}
            suspended: {type: integer, description: links that wait to resume}
            refused: {type: integer, description: authenticated connections without a configured link}
        functions_offered: {type: integer, description: imported functions in the cluster}
        functions_stale: {type: integer, description: stale imports of all links}
        blocked_partners:
          description: the [blocks](../tasks/partners.md#block-a-partner) in force
          type: array
          items:
            type: object
            required: [federation, bridge, author]
            properties:
              federation: {type: string, description: the blocked partner}
              bridge: {type: string, description: the bridge on which the block was made}
              author: {type: [string, "null"], description: who made it}
        block_gaps:
          description: always empty
          type: array
          items: {type: string}
        blocks_unconfirmed_by:
          description: the siblings that have not answered since a start that could not wait longer
          type: [string, "null"]
        last_tls_alert:
          description: the last TLS alert, or refusal of a certificate for a link, among the dials of the past minute. Anyone can cause it
          type: [string, "null"]
        confinement:
          description: "the [restrictions](../concepts/security.md#confinement) of the process"
          type: object
          required: [enabled, seccomp, landlock, reason]
          properties:
            enabled: {type: boolean, description: the key `confine`}
            seccomp: {type: boolean, description: whether system calls are filtered}
            landlock: {type: boolean, description: whether access to files is restricted}
            reason: {type: [string, "null"], description: why a restriction is not available}
        state:
          description: the [stored state](state.md)
          type: [object, "null"]
          required: [directory, fault, size_bytes, size_max_bytes, policy_differs, access_log]
          properties:
            directory: {type: [string, "null"], description: the key `state_dir`}
            fault: {type: [string, "null"], description: why it cannot be written}
            size_bytes: {type: integer, description: the size of the database}
            size_max_bytes: {type: integer, description: the key `state_max`}
            policy_differs: {type: array, items: {type: string}, description: the links whose policy differs from the files as last read}
            access_log:
              description: "the [access log](usage.md#access-log)"
              type: object
              required: [file, fault, written, dropped]
              properties:
                file: {type: [string, "null"], description: its path}
                fault: {type: [string, "null"], description: why it cannot be written}
                written: {type: integer, description: lines written}
                dropped: {type: integer, description: lines dropped}

    WorkerProcess:
      description: A process of a worker.
      type: object
      required: [name, state, pid, open_calls, restarts, hangs, last_error, waiting_calls, blocks_calls, kept]
      properties:
        name: {type: string, description: the worker's name}
        state: {type: string, enum: [starting, up, silent, down, draining], description: what it does now}
        pid: {type: [integer, "null"], description: its process id}
        open_calls: {type: integer, description: calls that wait for its answer}
        restarts: {type: integer, description: "after failures, since the worker was deployed"}
        hangs: {type: integer, description: how often it was ended because it hung}
        last_error: {type: [string, "null"], description: why it last failed}
        waiting_calls: {type: integer, description: calls that wait for any process of its worker}
        blocks_calls: {type: boolean, description: "whether a call of its worker has waited for one process while another was idle, which `concurrency` prevents"}
        kept: {type: boolean, description: whether the last reload has left its worker running}

    NodeStatus:
      description: The status of a node.
      type: object
      allOf: [{$ref: "#/components/schemas/Status"}]
      required: [functions_local, worker_restarts, requests, calls]
      properties:
        functions_local: {type: integer, description: functions that it runs}
        worker_restarts: {type: integer, description: restarts of its workers}
        workers: {type: array, items: {$ref: "#/components/schemas/WorkerProcess"}, description: the processes of a node's workers}
        requests:
          description: requests of clients
          type: object
          required: [total, failed, open]
          properties:
            total: {type: integer, description: since the start}
            failed: {type: integer, description: those answered with an error}
            open: {type: integer, description: those without an answer yet}
        calls:
          description: calls since the start
          type: object
          required: [local, remote, served, repeated, held]
          properties:
            local: {type: integer, description: run here for clients}
            remote: {type: integer, description: sent to other nodes}
            served: {type: integer, description: run here for other nodes}
            repeated: {type: integer, description: sent to another node after a failure}
            held: {type: integer, description: those that waited for a connection to their node}

    CertificateUse:
      description: Where a certificate is used.
      type: object
      required: [use, link]
      properties:
        use: {type: string, enum: [links, cluster, admin], description: the interface}
        link: {type: [string, "null"], description: "the link, if it concerns only one"}

    Certificates:
      description: The [certificates](../tasks/certificates.md) in use.
      type: object
      required: [certificates, far_bridges, ending, refused]
      properties:
        more: {type: boolean, description: whether `ending` leaves some out}
        certificates:
          description: the contents of the files
          type: array
          items:
            type: object
            allOf: [{$ref: "#/components/schemas/CertificateUse"}]
            required: [kind, subject, issuer, names, serial, fingerprint, not_before, not_after, days_left]
            properties:
              kind: {type: string, enum: [certificate, authority, revocations], description: what the item is}
              subject: {type: string, description: its subject}
              issuer: {type: string, description: its issuer}
              names: {type: string, description: its alternative names}
              serial: {type: string, description: its serial number}
              fingerprint: {type: string, description: its SHA-256}
              not_before: {type: string, format: date-time, description: the start of its validity}
              not_after: {type: [string, "null"], format: date-time, description: the end; null if it does not expire}
              days_left: {type: [integer, "null"], description: days until then}
              superseded: {type: boolean, description: "whether it has expired, and a later copy is used in its place"}
        far_bridges:
          description: the connected bridges of partners
          type: array
          items:
            type: object
            allOf: [{$ref: "#/components/schemas/CertificateUse"}]
            required: [far_bridge, authority, serial, outdated]
            properties:
              far_bridge: {type: string, description: the bridge's name}
              authority: {type: string, description: the trusted authority that its chain ends at}
              serial: {type: string, description: that authority's serial number}
              outdated: {type: boolean, description: whether the connection has a replaced certificate of this bridge}
              chain: {type: string, description: "with `chains`: the certificates that the bridge has sent, as PEM"}
        ending:
          description: up to 256 parts of chains in use that are in the last tenth of their lifetime
          type: array
          items:
            type: object
            allOf: [{$ref: "#/components/schemas/CertificateUse"}]
            required: [kind, name, of_peer, not_before, not_after]
            properties:
              kind: {type: string, enum: [certificate, authority, revocations], description: what the item is}
              name: {type: string, description: its name}
              of_peer: {type: boolean, description: whether a peer has presented it}
              not_before: {type: string, format: date-time, description: the start of its validity}
              not_after: {type: string, format: date-time, description: the end}
        refused:
          description: files that have changed and are not in use
          type: array
          items:
            type: object
            allOf: [{$ref: "#/components/schemas/CertificateUse"}]
            required: [reason]
            properties:
              reason: {type: string, description: why they were refused}

    Series:
      description: One number for each slot of a history; null where nothing is known.
      type: array
      items: {type: [number, "null"]}

    History:
      description: Figures over time. A series is absent until its first slot is recorded.
      type: object
      required: [range, step_seconds, from, slots, cluster]
      properties:
        more: {type: boolean, description: "of a bridge: whether links follow beyond `limit`"}
        range: {type: string, enum: [hour, day, month], description: the period}
        step_seconds: {type: number, description: the length of a slot}
        from: {type: string, format: date-time, description: when the first slot began}
        slots: {type: integer, description: the length of each series}
        cluster:
          description: the local cluster
          type: object
          properties:
            seconds: {$ref: "#/components/schemas/Series", description: how much of the slot is known}
            functions_known: {$ref: "#/components/schemas/Series", description: advertisements in the catalog}
            nodes: {$ref: "#/components/schemas/Series", description: known members}
            rejects: {$ref: "#/components/schemas/Series", description: rejected advertisements}
            prunes:
              description: "removed functions, by [reason](metrics.md#reasons)"
              type: object
              additionalProperties: {$ref: "#/components/schemas/Series"}
            functions_offered: {$ref: "#/components/schemas/Series", description: "bridge: imported functions"}
            functions_local: {$ref: "#/components/schemas/Series", description: "node: its own functions"}
            requests: {$ref: "#/components/schemas/Series", description: "node: requests of clients"}
            requests_failed: {$ref: "#/components/schemas/Series", description: "node: failed requests"}
            calls_local: {$ref: "#/components/schemas/Series", description: "node: calls run for clients"}
            calls_remote: {$ref: "#/components/schemas/Series", description: "node: calls sent to other nodes"}
            calls_served: {$ref: "#/components/schemas/Series", description: "node: calls run for other nodes"}
        traffic:
          description: "bridge: all links together. A call in transit counts on two links"
          type: object
          properties:
            publications_exported: {$ref: "#/components/schemas/Series", description: publications sent}
            publications_imported: {$ref: "#/components/schemas/Series", description: publications received}
            publications_waiting:
              description: publications that wait for partners at the end of the slot
              $ref: "#/components/schemas/Series"
            transit_ok: {$ref: "#/components/schemas/Series", description: the share of transit in `to_link_ok`}
            transit_failed: {$ref: "#/components/schemas/Series", description: in `to_link_failed`}
            transit_refused: {$ref: "#/components/schemas/Series", description: in `to_link_refused`}
            transit_ms: {$ref: "#/components/schemas/Series", description: in `call_ms`}
        links:
          description: "bridge: each link, with the sums of its sessions"
          type: array
          items:
            type: object
            required: [link, series]
            properties:
              link: {type: string, description: the link's name}
              series:
                description: its figures
                type: object
                properties:
                  up: {$ref: "#/components/schemas/Series", description: "the share of the slot in which the link was up, 0 to 1"}
                  state:
                    description: "at the end of the slot, as a number of [`mpreg_link_state`](metrics.md#links)"
                    $ref: "#/components/schemas/Series"
                  flaps: {$ref: "#/components/schemas/Series", description: connections that broke}
                  damped:
                    description: "1 if the link was [damped](../concepts/providers.md#damping) at some time"
                    $ref: "#/components/schemas/Series"
                  doubted: {$ref: "#/components/schemas/Series", description: "1 if a probe failed at some time"}
                  rtt_seconds: {$ref: "#/components/schemas/Series", description: the mean round trip; null if no ping was answered}
                  to_link_ok: {$ref: "#/components/schemas/Series", description: our calls that succeeded}
                  to_link_failed: {$ref: "#/components/schemas/Series", description: our calls whose function failed}
                  to_link_refused:
                    description: our calls that did not reach the function, or got no answer
                    $ref: "#/components/schemas/Series"
                  from_link_ok: {$ref: "#/components/schemas/Series", description: the partner's calls that succeeded}
                  from_link_failed: {$ref: "#/components/schemas/Series", description: its calls whose function failed}
                  from_link_refused:
                    description: its calls that did not reach the function, or got no answer
                    $ref: "#/components/schemas/Series"
                  call_ms: {$ref: "#/components/schemas/Series", description: the summed duration of ended calls}
                  sent_kib: {$ref: "#/components/schemas/Series", description: traffic sent}
                  received_kib: {$ref: "#/components/schemas/Series", description: traffic received}
                  exported: {$ref: "#/components/schemas/Series", description: exported functions at the end of the slot}
                  denied: {$ref: "#/components/schemas/Series", description: denied functions then}
                  imported: {$ref: "#/components/schemas/Series", description: imported functions then}
                  rejected: {$ref: "#/components/schemas/Series", description: rejected functions then}
                  stale: {$ref: "#/components/schemas/Series", description: the most stale imports}
                  rejects: {$ref: "#/components/schemas/Series", description: functions that were not let through}
                  prunes:
                    description: "removed functions, by [reason](metrics.md#reasons)"
                    type: object
                    additionalProperties: {$ref: "#/components/schemas/Series"}
        functions:
          description: "with the parameters `federation` and `function`: that function in each session and direction"
          type: array
          items:
            type: object
            required: [link, direction, series]
            properties:
              link: {type: string, description: the link's name}
              direction: {type: string, enum: [export, import], description: the direction}
              series:
                description: its figures
                type: object
                required: [ok, failed, refused, call_ms]
                properties:
                  ok: {$ref: "#/components/schemas/Series", description: calls that succeeded}
                  failed: {$ref: "#/components/schemas/Series", description: calls whose function failed}
                  refused: {$ref: "#/components/schemas/Series", description: "calls that did not reach it, or got no answer"}
                  call_ms: {$ref: "#/components/schemas/Series", description: their summed duration}

    FileMessage:
      description: An error or warning about a file.
      type: object
      required: [file, line, column, message, hint]
      properties:
        file: {type: string, description: the file's name}
        line: {type: integer, description: the line}
        column: {type: integer, description: the column}
        message: {type: string, description: what is wrong}
        hint: {type: string, description: what to do; may be empty}

    FileMessages:
      description: What loading has found, as in `policy check -o json`.
      type: object
      required: [errors, warnings]
      properties:
        errors: {type: array, items: {$ref: "#/components/schemas/FileMessage"}, description: these refuse the change}
        warnings: {type: array, items: {$ref: "#/components/schemas/FileMessage"}, description: these do not}

    KeyChange:
      description: A key whose value differs.
      type: object
      required: [key, before, after]
      properties:
        key: {type: string, description: the key's path}
        before: {type: [string, "null"], description: the old value; null if it was absent}
        after: {type: [string, "null"], description: the new value; null if it is removed}

    Reload:
      description: The last reload.
      type: object
      allOf: [{$ref: "#/components/schemas/Stored"}]
      required: [program, state, outcome, author, reason, changes, faults, reloads]
      properties:
        program: {type: string, description: the program that answers}
        state: {type: string, enum: [idle, loading, preparing], description: the present step}
        outcome: {type: string, enum: [none, applied, compared, invalid, refused], description: how it ended; `compared` is a dry run}
        author: {type: [string, "null"], description: who asked for it}
        reason: {type: [string, "null"], description: why it was refused}
        changes:
          description: null while loading
          type: [array, "null"]
          items:
            type: object
            allOf: [{$ref: "#/components/schemas/KeyChange"}]
            required: [needs_restart]
            properties:
              needs_restart: {type: boolean, description: whether the old value stays until a restart}
        faults: {anyOf: [{$ref: "#/components/schemas/FileMessages"}, {type: "null"}], description: null while loading}
        reloads: {type: object, additionalProperties: {type: integer}, description: reloads by outcome}

    ReloadRequest:
      description: How to reload.
      type: object
      allOf: [{$ref: "#/components/schemas/Author"}]
      properties:
        force: {type: boolean, description: apply policies that their guard would refuse}
        workers: {type: boolean, description: replace all workers of a node}

    ReloadBegun:
      description: A reload that has begun.
      type: object
      allOf: [{$ref: "#/components/schemas/Stored"}]
      required: [state]
      properties:
        state: {type: string, enum: [idle, loading, preparing], description: its present step}

    LinkState:
      description: The state of a link or session.
      type: string
      enum: [down, greeting, syncing, up, draining, suspended, held, disabled, drained]

    LinkClosed:
      description: Why a link is closed; null for an open link. A closed link exports nothing.
      type: [string, "null"]
      enum: [blocked, disabled, drained, null]

    CallCounts:
      description: The calls of one direction of a link.
      type: object
      required: [in_flight, results]
      properties:
        in_flight: {type: integer, description: open calls}
        results:
          description: "ended calls by result: the two below, or the name of an [error](../concepts/calls.md#error-codes)"
          type: object
          additionalProperties: {type: integer}
          properties:
            ok: {type: integer, description: calls that succeeded}
            failed: {type: integer, description: calls whose function failed}

    ResultCounts:
      description: Counts by [result](../concepts/topics.md#why-a-publication-was-lost). Results that have not occurred are absent.
      type: object
      additionalProperties: {type: integer}
      properties:
        passed: {type: integer, description: those that passed}

    CacheUse:
      description: How calls have used the [cache](../tasks/cache.md).
      type: object
      required: [hits, stale, shared, misses, saved_seconds, not_stored]
      properties:
        hits: {type: integer, description: calls that got a fresh stored answer}
        stale: {type: integer, description: calls that got a stale one}
        shared: {type: integer, description: calls that joined another call}
        misses: {type: integer, description: calls that went to the partner}
        saved_seconds: {type: number, description: the time that callers did not wait}
        not_stored:
          description: "misses whose result was not stored, by [reason](../tasks/cache.md#watch-it)"
          type: object
          additionalProperties: {type: integer}

    Session:
      description: A session with one bridge of a partner, or the sums of a link. Counters run since the start.
      type: object
      required: [name, link, federation, far_bridge, state, link_closed, blocked_by, dials, connect, wss_accept, max_bridges, spare,
        doubted, search_error, redial_error, session, health, damping, probes, traffic, socket, functions, table, announcements, prunes,
        rejects, calls, cache, topics, services]
      properties:
        name: {type: string, description: "the session's name, such as `eu` or `eu~2`"}
        link: {type: string, description: "its link: `eu` for both"}
        federation: {type: string, description: the partner's federation}
        far_bridge: {type: [string, "null"], description: the partner's bridge; null before the first greeting}
        state: {$ref: "#/components/schemas/LinkState", description: its state}
        link_closed: {$ref: "#/components/schemas/LinkClosed", description: why it is closed}
        blocked_by:
          description: "`federation` after `link disable --all`, `files` for `enabled: false`"
          type: [string, "null"]
          enum: [federation, files, null]
        dials: {type: boolean, description: whether this end dials}
        connect: {type: array, items: {type: string}, description: the configured addresses}
        wss_accept: {type: boolean, description: whether the partner may dial through an HTTPS front end}
        max_bridges: {type: integer, description: the most sessions of the link}
        partner_bridges: {type: [integer, "null"], description: "how many bridges the partner last reported; null if it reports none"}
        connection:
          description: the partner's end of the current or last connection
          type: [object, "null"]
          required: [accepted, address, serial, fingerprint]
          properties:
            accepted: {type: boolean, description: whether the partner has dialed}
            address: {type: string, description: "its IP address, with the port unless a front end has forwarded it"}
            serial: {type: string, description: the serial number of its certificate}
            fingerprint: {type: string, description: the SHA-256 of that certificate}
        spare: {type: boolean, description: "whether the session's bridge has left, so that it may be down"}
        doubted: {type: boolean, description: whether other links are preferred because a probe fails}
        search_error: {type: [string, "null"], description: why the last dial for a further bridge failed}
        redial_error:
          description: the same, if the link is connected only at addresses that it would not dial again; or why it cannot replace its connection
          type: [string, "null"]
        session:
          description: its connections
          type: object
          required: [count, resumes, flaps, dials, dials_refused, stalls, silent, frames_received, frames_refused, sequence_sent,
            sequence_acknowledged, sequence_received, uptime_seconds, suspended_seconds_left, heard_seconds_ago, rtt_seconds, last_error,
            last_reason, remedy, far_certificate_ends_at]
          properties:
            count: {type: integer, description: sessions begun}
            resumes: {type: integer, description: connections on which a session continued}
            flaps: {type: integer, description: connections that broke after the greeting}
            dials: {type: integer, description: dials}
            dials_refused: {type: integer, description: "dials that reached nobody, or were refused"}
            stalls: {type: integer, description: "connections in a row that [stalled](../concepts/wide-area.md#mtu-black-holes)"}
            silent:
              description: >-
                the state is `up`, but the partner has [not answered](../concepts/wide-area.md#silent-links) for at least a second.
                False while `stalls` is above 0
              type: boolean
            frames_received: {type: integer, description: frames received}
            frames_refused: {type: integer, description: frames refused}
            sequence_sent: {type: integer, description: "the last [sequence number](../internals/link-protocol.md#3-a-session) sent"}
            sequence_acknowledged: {type: integer, description: the last one acknowledged}
            sequence_received: {type: integer, description: the last one received}
            uptime_seconds: {type: [number, "null"], description: the session's age}
            suspended_seconds_left: {type: [number, "null"], description: how long it can still resume}
            heard_seconds_ago: {type: [number, "null"], description: the time since the partner last sent something}
            rtt_seconds: {type: [number, "null"], description: the round trip of the newest ping}
            last_error: {type: [string, "null"], description: the code of the error that ended the last connection}
            last_reason: {type: [string, "null"], description: "why the link is down, or its last connection ended"}
            last_cause: {type: [string, "null"], description: "the [code](link-errors.md) of `last_reason`"}
            remedy: {type: [string, "null"], description: "what to do about a link that is down, silent or stalling, or cannot dial again"}
            far_certificate_ends_at:
              description: the expiry of the certificate that the partner last presented
              type: [string, "null"]
              format: date-time
        health:
          description: the quality of the path
          type: object
          required: [availability, rtt_smoothed_seconds, rtt_samples, rtt_band, clock_offset_seconds]
          properties:
            availability:
              description: the share of time in which the link was up, 0 to 1
              type: object
              required: ["5m", "1h", "24h"]
              properties:
                "5m": {type: number, description: in 5 minutes}
                "1h": {type: number, description: in an hour}
                "24h": {type: number, description: in a day}
            rtt_smoothed_seconds: {type: [number, "null"], description: the smoothed round trip}
            rtt_samples: {type: integer, description: answered pings}
            rtt_band:
              description: a band is left only when its limit is passed by a quarter
              type: string
              enum: ["<2ms", "<10ms", "<50ms", "<200ms", ">=200ms", unknown]
            clock_offset_seconds:
              description: how far the partner's clock is ahead, by the shortest of the last eight round trips
              type: [number, "null"]
        damping:
          description: "[damping](../concepts/providers.md#damping)"
          type: object
          required: [penalty, damped, seconds_left]
          properties:
            penalty: {type: integer, description: the present penalty}
            damped: {type: boolean, description: whether other links are preferred}
            seconds_left: {type: [number, "null"], description: until that ends}
        probes:
          description: the configured probes
          type: array
          items:
            type: object
            required: [function, failing, result, seconds, seconds_ago, results]
            properties:
              function: {type: string, description: the function's name}
              failing: {type: boolean, description: whether the probe counts as failing}
              result: {type: [string, "null"], description: the last result}
              seconds: {type: [number, "null"], description: its duration}
              seconds_ago: {type: [number, "null"], description: its age}
              results: {type: object, additionalProperties: {type: integer}, description: probes by result}
        traffic:
          description: data on the link
          type: object
          required: [sent_bytes, received_bytes, send_bytes_per_second, receive_bytes_per_second, path_bytes_per_second, window_bytes,
            queued_bytes, queue_delay_seconds, message_bytes, compressed_bytes, compression_ratio, retransmissions, frames_resent,
            calls_refused, messages_expired]
          properties:
            sent_bytes: {type: integer, description: "of frames sent, without TLS"}
            received_bytes: {type: integer, description: "of frames received, without TLS"}
            send_bytes_per_second: {type: integer, description: the present rate of sending}
            receive_bytes_per_second: {type: integer, description: that of receiving}
            path_bytes_per_second: {type: integer, description: the path carries at least this}
            window_bytes: {type: integer, description: the present send window}
            queued_bytes: {type: integer, description: of messages that wait to be sent}
            queue_delay_seconds: {type: [number, "null"], description: the age of the oldest of them}
            message_bytes: {type: integer, description: "of messages sent, before compression"}
            compressed_bytes: {type: integer, description: after compression}
            compression_ratio: {type: number, description: the ratio of the two}
            retransmissions: {type: integer, description: TCP segments sent again}
            frames_resent: {type: integer, description: frames sent again after a resume}
            calls_refused: {type: integer, description: calls that the link could not carry in time}
            messages_expired: {type: integer, description: messages dropped from the queue after their deadline}
        socket:
          description: the TCP connection
          type: object
          required: [mss, mss_guessed, congestion_control, replaces_bbr, segments_sent, retransmissions, busy_seconds,
            send_buffer_limited_seconds, receive_window_limited_seconds]
          properties:
            mss: {type: [integer, "null"], description: the segment size that this end dialed with}
            mss_guessed: {type: boolean, description: whether the bridge chose that size}
            congestion_control: {type: [string, "null"], description: the algorithm in use}
            replaces_bbr: {type: boolean, description: whether it is used in place of BBR}
            segments_sent: {type: integer, description: segments sent}
            retransmissions: {type: integer, description: segments sent again}
            busy_seconds: {type: number, description: the time spent sending}
            send_buffer_limited_seconds: {type: number, description: the time in which the send buffer was the limit}
            receive_window_limited_seconds: {type: number, description: the time in which the partner's window was}
        functions:
          description: counts of functions
          type: object
          required: [exported, denied, imported, rejected, damped]
          properties:
            exported: {type: integer, description: "ours that the policy accepts, also on a closed link"}
            denied: {type: integer, description: ours that are held back}
            imported: {type: integer, description: the partner's that are accepted}
            rejected: {type: integer, description: the partner's that are not}
            damped: {type: integer, description: those rejected because they come and go}
        table:
          description: the partner's announcements
          type: object
          required: [bytes, counted, stale, stale_seconds_left, diverged_seconds, resyncs, refreshed]
          properties:
            bytes: {type: integer, description: their memory}
            counted:
              description: "what [`import.limits`](policy.md#limits-of-imports) counts, over the whole link"
              type: object
              required: [functions, bytes]
              properties:
                functions: {type: integer, description: functions}
                bytes: {type: integer, description: bytes}
            stale: {type: integer, description: unconfirmed imports}
            stale_seconds_left: {type: [number, "null"], description: until they are removed}
            diverged_seconds: {type: [number, "null"], description: for how long the table has differed from the partner's}
            resyncs: {type: integer, description: how often this end requested the whole table again}
            refreshed: {type: integer, description: how often the partner did}
        announcements:
          description: updates of the tables
          type: object
          required: [sent, received, withdrawn, received_withdrawn, pauses]
          properties:
            sent: {type: integer, description: announcements sent}
            received: {type: integer, description: announcements received}
            withdrawn: {type: integer, description: withdrawals sent}
            received_withdrawn: {type: integer, description: withdrawals received}
            pauses: {type: integer, description: pauses in reading because of `import.limits.updates`}
        prunes:
          description: "functions that callers have lost since the start, by [reason](metrics.md#reasons). A link's first session has them"
          type: object
          additionalProperties: {type: integer}
        rejects: {type: object, additionalProperties: {type: integer}, description: "advertisements that were not let in, by reason"}
        calls:
          description: calls
          type: object
          required: [to_link, from_link]
          properties:
            to_link: {$ref: "#/components/schemas/CallCounts", description: ours}
            from_link: {$ref: "#/components/schemas/CallCounts", description: the partner's}
        cache:
          description: null until a call has used the cache
          anyOf:
            - type: object
              allOf: [{$ref: "#/components/schemas/CacheUse"}]
              required: [answers, bytes]
              properties:
                answers: {type: integer, description: the stored answers of the whole link}
                bytes: {type: integer, description: their memory}
            - {type: "null"}
        topics:
          description: null without topic rules
          anyOf:
            - type: object
              allOf: [{$ref: "#/components/schemas/Topics"}]
              required: [export, import]
              properties:
                export: {$ref: "#/components/schemas/TopicDirection", description: our publications}
                import: {$ref: "#/components/schemas/TopicDirection", description: the partner's}
            - {type: "null"}
        services:
          description: null without service rules and records
          type: [object, "null"]
          required: [obstacle, export, import, withheld, has_rules]
          properties:
            obstacle: {anyOf: [{$ref: "#/components/schemas/Obstacle"}, {type: "null"}], description: why no record passes}
            export: {$ref: "#/components/schemas/ResultCounts", description: our records}
            import: {$ref: "#/components/schemas/ResultCounts", description: the partner's}
            withheld: {type: integer, description: always 0}
            has_rules:
              description: the service rules of the policy
              type: object
              required: [export, import, transit]
              properties:
                export: {type: boolean, description: whether it has one for export}
                import: {type: boolean, description: for import}
                transit: {type: boolean, description: for transit}

    Links:
      description: The links of a bridge.
      type: object
      required: [links]
      properties:
        links:
          description: >-
            each session that has had a bridge, and each link's first one. With `view=partners`: each link, with the state of its
            best session and the sums of all; a function that several bridges announce counts once
          type: array
          items:
            type: object
            allOf: [{$ref: "#/components/schemas/Session"}]
            properties:
              bridges:
                description: "with `view=partners`: the sessions that are connected, suspended, or closed by their own name"
                type: array
                items: {$ref: "#/components/schemas/Session"}

    ImportReport:
      description: What one end has decided about the functions of the other.
      type: object
      required: [announced, accepted, rejected, rules, functions]
      properties:
        announced: {type: integer, description: functions announced}
        accepted: {type: integer, description: those accepted}
        rejected: {type: integer, description: those rejected}
        rules:
          description: up to 64 causes, so their counts may add up to less than `rejected`
          type: array
          items:
            type: object
            required: [reason, rule, count]
            properties:
              reason: {type: string, description: "the [reason](metrics.md#reasons)"}
              rule: {type: [string, "null"], description: the rule's id}
              count: {type: integer, description: functions rejected for it}
        functions:
          description: up to 256 rejected functions
          type: array
          items:
            type: object
            required: [name, reason, rule]
            properties:
              name: {type: string, description: the name on the link}
              reason: {type: string, description: the reason}
              rule: {type: [string, "null"], description: the rule's id}

    Agreement:
      description: What both ends of a link accept.
      type: object
      required: [link, far_bridge, state, export, import]
      properties:
        link: {type: string, description: the link's name}
        far_bridge: {type: [string, "null"], description: the partner's bridge}
        state: {$ref: "#/components/schemas/LinkState", description: the link's state}
        export:
          description: what the partner has reported about our functions
          type: object
          allOf: [{$ref: "#/components/schemas/ImportReport"}]
          required: [told_seconds_ago]
          properties:
            told_seconds_ago: {type: [number, "null"], description: the report's age; null if this session has none}
        import:
          description: what this bridge has decided about the partner's functions
          type: object
          allOf: [{$ref: "#/components/schemas/ImportReport"}]
          required: [report]
          properties:
            report: {type: string, enum: [none, counts, names], description: how much of it the partner is told}

    LinkChange:
      description: A change of a link.
      type: object
      allOf: [{$ref: "#/components/schemas/Stored"}]
      required: [link, verb, state_before]
      properties:
        link: {type: string, description: the link's name}
        verb: {type: string, description: the last part of the route}
        state_before: {$ref: "#/components/schemas/LinkState", description: the link's state before the change}

    DiscardRequest:
      description: The backlog to discard.
      type: object
      allOf: [{$ref: "#/components/schemas/Author"}]
      required: [rule]
      properties:
        rule: {type: string, description: the id of its export rule}

    Discarded:
      description: A discarded backlog.
      type: object
      allOf: [{$ref: "#/components/schemas/Stored"}]
      required: [link, rule, discarded]
      properties:
        link: {type: string, description: the link's name}
        rule: {type: string, description: the rule's id}
        discarded: {type: integer, description: publications that were deleted}

    Purged:
      description: A purged cache.
      type: object
      allOf: [{$ref: "#/components/schemas/Stored"}]
      required: [link, answers, functions, waiting]
      properties:
        link: {type: string, description: the link's name}
        answers: {type: integer, description: the answers dropped here}
        functions: {type: integer, description: our functions whose answers the partner drops}
        waiting: {type: boolean, description: whether a bridge of the partner cannot be told now}

    PartnerChange:
      description: A block, or its end.
      type: object
      allOf: [{$ref: "#/components/schemas/Stored"}]
      required: [federation, verb, links, state_before, serves, older_hubs, non_hubs]
      properties:
        federation: {type: string, description: the partner's federation}
        verb: {type: string, enum: [enable, disable], description: the last part of the route}
        links: {type: array, items: {type: string}, description: this bridge's links to the partner}
        state_before:
          description: the state of the last of them; null without a link
          anyOf: [{$ref: "#/components/schemas/LinkState"}, {type: "null"}]
        serves: {type: boolean, description: whether this bridge now has an open link to the partner}
        older_hubs:
          description: always empty
          type: array
          items: {type: string}
        non_hubs:
          description: always empty
          type: object
          additionalProperties: {type: boolean}

    Bridge:
      description: What a bridge reports to its siblings. One that cannot be asked lacks some fields.
      type: object
      required: [bridge]
      properties:
        bridge: {type: string, description: "its name; until that is proven, its URL"}
        url: {type: [string, "null"], description: its URL in the cluster}
        partners:
          description: its partners, by federation
          type: object
          additionalProperties:
            type: object
            required: [links, policy, trust, blocked]
            properties:
              links: {type: object, additionalProperties: {type: boolean}, description: its keys are the links}
              policy: {type: object, additionalProperties: {type: boolean}, description: its keys are the digests of their policies}
              trust:
                description: its keys are the digests of their authorities and identities
                type: object
                additionalProperties: {type: boolean}
              working:
                description: as `policy`, for the links that can carry traffic now
                type: object
                additionalProperties: {type: boolean}
              blocked: {type: boolean, description: whether all the links are disabled or blocked}
              in_maintenance: {type: boolean, description: true after `link disable` on this bridge alone}
              unshared:
                description: the exports that `unshare` has ended, up to 64 of each policy
                x-siblings-only: true
                type: array
                items:
                  type: object
                  required: [section]
                  properties:
                    section: {type: string, enum: [functions, topics, services], description: the part of the policy}
                    pattern: {type: string, description: the names}
                    origin: {type: string, description: "in place of `pattern`, the federation whose transit has ended"}
        shares_blocks: {type: boolean, description: always true}
        has_provider: {type: boolean, x-siblings-only: true, description: whether a server or node of the cluster is connected}
        older_hubs: {type: array, items: {type: string}, description: always empty}
        findings: {type: array, items: {$ref: "#/components/schemas/Finding"}, description: its own findings}
        carries:
          description: its keys are the federations whose publications it imports
          x-siblings-only: true
          type: object
          additionalProperties: {type: boolean}
        blocks:
          description: decisions about blocks, by federation
          x-siblings-only: true
          type: object
          additionalProperties:
            type: object
            required: [active, ended]
            properties:
              active:
                description: blocks in force, by id
                type: object
                additionalProperties:
                  type: object
                  required: [counter, bridge, author]
                  properties:
                    counter: {type: integer, description: orders the decisions}
                    bridge: {type: string, description: where it was made}
                    author: {type: [string, "null"], description: who made it}
              ended: {type: object, additionalProperties: {type: integer}, description: "the counters of ended blocks, by id"}
        unshares:
          description: "as in `/v1/unshares`; a bridge of 0.8.0 has none"
          x-siblings-only: true
          type: object
          additionalProperties: {}
        silences:
          description: silences, by id
          x-siblings-only: true
          type: object
          additionalProperties:
            type: object
            required: [kind, name, until_ms, author, comment, ended]
            properties:
              kind: {type: string, description: what is silenced}
              name: {type: string, description: its name}
              until_ms: {type: integer, description: "the end, in Unix milliseconds"}
              author: {type: [string, "null"], description: who made it}
              comment: {type: [string, "null"], description: why}
              ended: {type: boolean, description: whether it was ended early}
        sends:
          description: "by alert: whether this bridge sends it, when it fired, and the hashes of its topics or rules"
          x-siblings-only: true
          type: object
          additionalProperties: {type: array, items: {}}
        runs:
          description: "by function and error: the failures in a row, and the Unix milliseconds of the first and last"
          x-siblings-only: true
          type: object
          additionalProperties: {type: array, items: {type: integer}}

    Partners:
      description: This bridge's report.
      type: object
      allOf: [{$ref: "#/components/schemas/Bridge"}]
      required: [flows]
      properties:
        flows:
          description: the flows that it knows, in the form of its stored state
          x-siblings-only: true
          type: object
          properties:
            list: {type: array, items: {}, description: its flows in use}
            origins: {description: the known origins}
            taken: {description: the routes in use}
            acknowledged: {description: "by lost function or version: for how many ms it has been acknowledged or retired"}
            requirements: {type: array, items: {}, description: what callers ask of the functions that have lost a version}
            stopped_exports: {type: array, items: {type: string}, description: "for each link whose topics its export rules have stopped: the name of the link, and a hash of the patterns that the partner wants"}
        former_urls:
          description: "by URL: when a sibling has moved or was forgotten"
          x-siblings-only: true
          type: object
          additionalProperties: {type: array, items: {}}
        error_messages:
          description: "with a token: the last messages of failing functions, by subject and error type"
          x-siblings-only: true
          type: object
          additionalProperties: {type: object, additionalProperties: {type: string}}

    Siblings:
      description: The bridges of the cluster.
      type: object
      required: [bridges, differences]
      properties:
        bridges:
          description: this bridge first
          type: array
          items:
            type: object
            allOf: [{$ref: "#/components/schemas/Bridge"}]
            properties:
              address: {type: string, description: a sibling's host and port}
              proven: {type: boolean, description: whether its certificate has proven it to be a sibling}
              partner: {type: string, description: "its federation, if it is a partner's bridge in our cluster"}
              error: {type: string, description: why it cannot be asked}
              distrusted: {type: boolean, description: whether that is because one of the two refuses the other's certificate}
        differences:
          description: where the siblings treat a partner differently
          type: array
          items:
            type: object
            required: [partner, message]
            properties:
              partner: {type: string, description: the federation}
              part: {type: string, description: "`policy`, `trust` or `block`"}
              message: {type: string, description: what differs}

    Forgotten:
      description: A forgotten sibling.
      type: object
      allOf: [{$ref: "#/components/schemas/Stored"}]
      required: [ok]
      properties:
        ok: {type: boolean, description: "true"}

    Choice:
      description: Which of several routes an accepted import uses.
      type: object
      properties:
        offer:
          description: "as in [`mpregctl functions`](mpregctl.md#functions)"
          type: string
          enum: [offered, standby, pending, conflict, no_room]
        stale: {type: boolean, description: whether the import is unconfirmed}
        doubted: {type: boolean, description: "whether it came over a damped link, or one whose probe fails. Exports have this field too"}
        chosen_link: {type: [string, "null"], description: the link in use}
        decided_by: {type: [string, "null"], description: the step of the selection that decided}
        candidates: {type: [integer, "null"], description: the number of routes; null unless this is the chosen one}
        share:
          description: "its [share](../concepts/providers.md#which-import-gets-a-call) of the calls that ask for no version and no resources. `/v1/functions` has it only if the name has 2 to 64 routes"
          type: object
          required: [part, weighted, lost_by, classes]
          properties:
            part: {type: number, description: "from 0 to 1, over all bridges of the link"}
            weighted: {type: boolean, description: whether weights split the calls}
            lost_by:
              description: the step that leaves it none
              type: [string, "null"]
              enum: [overlap, function_id, catalog, idempotent, health, preference, weight, hub, version, resources, hops, cost, round_trip, bridge, link, route, null]
            classes: {type: integer, description: how many classes of providers get that part together}

    Function:
      description: A function on one link, or in a node's catalog.
      type: object
      allOf: [{$ref: "#/components/schemas/Choice"}]
      required: [side, name, function_id, version, tags, resources]
      properties:
        side: {type: string, enum: [exported, denied, imported, rejected, local, remote], description: a node has the last two}
        name: {type: string, description: its name}
        function_id: {type: string, description: its id}
        version: {type: string, description: its version}
        tags: {type: array, items: {type: string}, description: its tags}
        resources: {type: array, items: {type: string}, description: its resources}
        node: {type: string, description: "node: the member that runs it"}
        link: {type: string, description: "bridge: the session"}
        rule: {type: [string, "null"], description: "bridge: the rule that decided; `default` if none matched"}
        origin: {type: string, description: "bridge, unless denied: the federation that runs it"}
        path: {type: array, items: {type: string}, description: "with `origin`: the federations passed, the origin first"}
        hops_left: {type: integer, description: "with `origin`: how many more links it may cross"}
        cost: {type: integer, description: "with `origin`: the route's cost"}
        spec_digest: {type: [string, "null"], description: "with `origin`: the digest of its signature"}
        source_name: {type: string, description: "exported, imported: its name before renaming"}
        caveat:
          description: "exported, imported: why it is not offered, or [what it loses](../tasks/seeds.md#what-a-bridge-skips)"
          type: [string, "null"]
        caller:
          description: "exported, denied: if a provider has the tag or the parameter of the [proven caller](../tasks/applications.md#know-who-calls)"
          type: object
          required: [state, node, error]
          properties:
            state: {type: string, enum: [proven, pending, missing, unsafe, untagged], description: "of the worst provider. One with the tag is `pending` until its spec is read, and `proven` if it declares none"}
            node: {type: string, description: that provider}
            error: {type: [string, "null"], description: what is wrong with it}
        other_rules:
          description: "imported: if further rules treat [some of its providers](../concepts/providers.md) differently"
          type: array
          items:
            type: object
            required: [rule, name]
            properties:
              rule: {type: string, description: the rule's id}
              name: {type: string, description: the name that it gives them}
        after_upgrade:
          description: "exported, denied: if an [upgrade to MPREG 0.3](../tasks/mpreg-versions.md#upgrade-a-cluster-from-01-to-03) would change its verdict or name"
          type: object
          required: [name, rule]
          properties:
            name: {type: [string, "null"], description: the name under which it would cross; null if it would be rejected}
            rule: {type: string, description: the rule that would decide}
        source_scope: {type: string, description: "exported: its scope in our cluster"}
        announced: {type: boolean, description: "exported: whether the partner was told"}
        link_closed: {$ref: "#/components/schemas/LinkClosed", description: "exported: why the link is closed"}
        reason: {type: string, description: "denied, rejected: the [reason](metrics.md#reasons)"}
        text: {type: [string, "null"], description: "denied, rejected: the rule's `reason`"}
        damped_seconds_left: {type: [number, "null"], description: "rejected: until its damping ends"}

    Functions:
      description: A list or page of functions.
      type: object
      required: [functions, skipped]
      properties:
        more: {type: boolean, description: "without `after`: whether `limit` has left functions out"}
        functions: {type: array, items: {$ref: "#/components/schemas/Function"}, description: those that match}
        skipped: {type: array, items: {$ref: "#/components/schemas/Skipped"}, description: functions that cannot be read}
        more_skipped: {type: boolean, description: whether `skipped` may leave some out}
        total: {type: integer, description: "without `after`: all that match, also beyond `limit`"}
        next: {type: [string, "null"], description: "with `after`: its value for the next page; null on the last"}

    Obstacle:
      description: Why nothing passes in one direction.
      type: object
      required: [name, reason, remedy]
      properties:
        name:
          description: its kind
          type: string
          enum: [no_rules, link_down, partner_has_no_rules, no_carrier, not_carrier, no_interest, no_common_topic,
            slow_subscriber, silent_member]
        reason: {type: string, description: a text for the operator}
        remedy: {type: [string, "null"], description: what to do; null unless `doctor` warns}

    Outcomes:
      description: "[What became](../concepts/topics.md#counts-and-gaps) of exported publications."
      type: object
      required: [delivered, lost, lost_by_result, uncertain, released]
      properties:
        delivered: {type: integer, description: confirmed by the partner}
        lost: {type: integer, description: lost}
        lost_by_result:
          description: "the lost ones by [result](../concepts/topics.md#why-a-publication-was-lost)"
          type: object
          additionalProperties: {type: integer}
        uncertain: {type: integer, description: those that may or may not have arrived}
        released: {type: integer, description: "those that nobody wanted any more, or that a sibling accounts for"}

    Deliveries:
      description: "The [delivery counters](../internals/streams.md#the-books) of exports, with those that earlier processes stored."
      type: object
      allOf: [{$ref: "#/components/schemas/Outcomes"}]
      required: [accepted, waiting, waiting_bytes, oldest_seconds]
      properties:
        accepted: {type: integer, description: publications that a rule has accepted}
        waiting: {type: integer, description: those not confirmed yet}
        waiting_bytes: {type: integer, description: their size}
        oldest_seconds: {type: [number, "null"], description: the age of the oldest}

    Gap:
      description: A period in which publications may have been missed.
      type: object
      required: [reason, from, until, members]
      properties:
        reason: {type: string, description: why}
        from: {type: string, format: date-time, description: its start}
        until: {type: string, format: date-time, description: its end}
        members: {type: [string, "null"], description: the members concerned; null for all}

    Backlog:
      description: >-
        The publications that a [rule with `keep`](../tasks/keep-publications.md#watch-a-backlog) holds. Without `state_dir` it has
        only the first three fields.
      type: object
      required: [rule, state, reason]
      properties:
        rule: {type: string, description: the rule's id}
        state:
          description: what it does or waits for
          type: string
          enum: [live, catching_up, no_consent, no_carrier, no_subscriber, yielding, no_state_dir]
        reason: {type: string, description: the state in words}
        waiting: {type: integer, description: publications held}
        waiting_bytes: {type: integer, description: their size}
        oldest_seconds: {type: [number, "null"], description: the age of the oldest}
        for_seconds: {type: [number, "null"], description: the key `keep.for`}
        size_bytes: {type: integer, description: the key `keep.size`}
        used_percent: {type: integer, description: how full it is}
        done_percent: {type: [integer, "null"], description: the progress of catching up}
        seconds_left: {type: [number, "null"], description: the estimated rest of that}
        disk_fault: {type: [string, "null"], description: why it cannot be written}
        stream: {anyOf: [{$ref: "#/components/schemas/Deliveries"}, {type: "null"}], description: "its counters, if its rule is gone"}

    Topics:
      description: The publications of a link.
      type: object
      required: [carrying, carrier, transit, held, partner, streams]
      properties:
        carrying: {type: boolean, description: whether this link takes the partner's publications}
        carrier: {type: [string, "null"], description: the URL of the bridge that does}
        transit: {type: boolean, description: whether an export rule has `transit`}
        held: {type: integer, description: "publications held on [standby](../internals/streams.md#standby)"}
        partner:
          description: what the partner's bridge has said
          type: object
          required: [supports, confirms, exports, imports, carrying, wants]
          properties:
            supports: {type: boolean, description: whether a session is established}
            confirms: {type: boolean, description: "the same as `supports`"}
            exports: {type: boolean, description: whether it exports topics}
            imports: {type: boolean, description: whether it imports topics}
            carrying: {type: boolean, description: whether it takes our publications over this link}
            wants: {type: array, items: {type: string}, description: the patterns that it requests}
        streams:
          description: all exports together
          type: object
          allOf: [{$ref: "#/components/schemas/Deliveries"}]
          required: [backlogs, gaps, gap]
          properties:
            backlogs: {type: array, items: {$ref: "#/components/schemas/Backlog"}, description: the rules with `keep`}
            gaps: {type: array, items: {$ref: "#/components/schemas/Gap"}, description: "the last 8 gaps, the newest first"}
            gap: {anyOf: [{$ref: "#/components/schemas/Gap"}, {type: "null"}], description: the newest}

    TopicDirection:
      description: The publications of one direction.
      type: object
      required: [accepts, obstacle, results, lost, bytes, queued_bytes, passed_over, losses]
      properties:
        accepts: {type: boolean, description: whether a rule accepts topics}
        obstacle: {anyOf: [{$ref: "#/components/schemas/Obstacle"}, {type: "null"}], description: why nothing passes}
        results: {$ref: "#/components/schemas/ResultCounts", description: publications by result}
        lost: {type: integer, description: the sum of the lost ones}
        bytes: {type: integer, description: bytes that passed}
        queued_bytes: {type: integer, description: bytes that wait}
        passed_over:
          description: >-
            kept publications that were [released for lack of a subscriber](../tasks/keep-publications.md#prepare-the-subscribers)
            since the start. The importer adds those that it has dropped itself
          type: integer
        losses:
          description: each kind of loss in the last 5 minutes
          type: array
          items:
            type: object
            required: [result, count, reason, remedy]
            properties:
              result: {type: string, description: its result}
              count: {type: integer, description: such losses since the start}
              reason: {type: string, description: a text for the operator}
              remedy: {type: [string, "null"], description: what to do}

    TopicUse:
      description: The publications of a rule or topic.
      type: object
      required: [passed, bytes, dropped]
      properties:
        passed: {type: integer, description: those that passed}
        bytes: {type: integer, description: their payloads and headers}
        dropped: {type: integer, description: "those that were denied, lost or uncertain"}

    TopicDetails:
      description: One direction with its rules and topics.
      type: object
      allOf: [{$ref: "#/components/schemas/TopicDirection"}]
      required: [link_total, rules, topics]
      properties:
        link_total:
          description: the sums of all sessions of the link, also of those that have ended
          type: object
          required: [results, lost]
          properties:
            results: {$ref: "#/components/schemas/ResultCounts", description: publications by result}
            lost: {type: integer, description: the sum of the lost ones}
        rules:
          description: the topic rules
          type: array
          items:
            type: object
            allOf: [{$ref: "#/components/schemas/TopicUse"}]
            required: [rule, action, patterns, subscribers, stream]
            properties:
              rule: {type: string, description: the rule's id}
              action: {type: string, enum: [accept, reject], description: what it does}
              patterns: {type: array, items: {type: string}, description: the topics that it accepts}
              subscribers: {type: [integer, "null"], description: "import: its subscribers"}
              stream:
                description: "export: its counters; null before its first publication"
                anyOf: [{$ref: "#/components/schemas/Deliveries"}, {type: "null"}]
        topics:
          description: the last 128 topics, the newest first
          type: array
          items:
            type: object
            allOf: [{$ref: "#/components/schemas/TopicUse"}]
            required: [topic, origin, path, as, rule, result, reason, seconds_ago]
            properties:
              topic: {type: string, description: its name before renaming}
              origin: {type: string, description: the federation that it comes from}
              path: {type: array, items: {type: string}, description: "the federations passed, the origin first"}
              as: {type: [string, "null"], description: its name under the present policy}
              rule: {type: string, description: its rule in the present policy}
              result: {type: string, description: "the last [result](../concepts/topics.md#why-a-publication-was-lost)"}
              reason: {type: string, description: that result in words}
              seconds_ago: {type: number, description: its age}

    TopicLinks:
      description: The links on which either end has topic rules.
      type: object
      required: [links, skipped]
      properties:
        more: {type: boolean, description: "whether a link lists 128 topics in a direction, so that earlier ones may be gone"}
        links:
          description: each such session
          type: array
          items:
            type: object
            allOf: [{$ref: "#/components/schemas/Topics"}]
            required: [name, federation, state, export, import]
            properties:
              name: {type: string, description: the session's name}
              federation: {type: string, description: the partner's federation}
              state: {$ref: "#/components/schemas/LinkState", description: its state}
              export: {$ref: "#/components/schemas/TopicDetails", description: our publications}
              import:
                description: the partner's publications
                type: object
                allOf: [{$ref: "#/components/schemas/TopicDetails"}]
                required: [ways]
                properties:
                  ways:
                    description: "of a link that carries: each origin that can come through a hub"
                    type: array
                    items:
                      type: object
                      required: [origin, path, state, reason]
                      properties:
                        origin: {type: string, description: the federation that it comes from}
                        path: {type: array, items: {type: string}, description: "the federations passed, the origin first"}
                        state:
                          description: "`refused` by the policy, `barred` by `keep`"
                          type: string
                          enum: [taken, standby, open, down, refused, blocked, barred]
                        reason: {type: string, description: the state in words}
        skipped: {type: array, items: {$ref: "#/components/schemas/Skipped"}, description: subscriptions that cannot be read}
        more_skipped: {type: boolean, description: whether `skipped` may leave some out}

    Services:
      description: The service records on the links. Records in transit that an export rule denies are left out.
      type: object
      required: [services, skipped]
      properties:
        more: {type: boolean, description: "whether `limit` has left records out"}
        services:
          description: each record, for each session and direction
          type: array
          items:
            type: object
            required: [link, direction, service, as, origin, path, protocol, port, targets, rule, result, reason]
            properties:
              link: {type: string, description: the link's name}
              direction: {type: string, enum: [export, import], description: the direction}
              service: {type: string, description: its name before renaming}
              as: {type: [string, "null"], description: its name after it}
              origin: {type: string, description: the federation that it comes from}
              path: {type: array, items: {type: string}, description: "the federations passed, from the origin to the sender"}
              protocol: {type: string, description: its protocol}
              port: {type: integer, description: its port}
              targets: {type: string, description: its hosts}
              rule: {type: string, description: the rule's id}
              result: {type: string, description: "its [result](../concepts/topics.md#what-became-of-a-record)"}
              reason: {type: string, description: that result in words}
        skipped: {type: array, items: {$ref: "#/components/schemas/Skipped"}, description: records that cannot be read}
        more_skipped: {type: boolean, description: whether `skipped` may leave some out}

    Busy:
      description: The busiest functions.
      type: object
      required: [functions]
      properties:
        more: {type: boolean, description: "whether further functions had calls"}
        functions:
          description: up to 64, the busiest first
          type: array
          items:
            type: object
            required: [function, link, direction, calls]
            properties:
              function: {type: string, description: the function's name}
              link: {type: string, description: the link's name}
              direction: {type: string, enum: [export, import], description: the direction}
              calls: {type: integer, description: "a running count, which starts again after an idle hour"}

    Paths:
      description: The paths of imports.
      type: object
      required: [federation, paths]
      properties:
        more: {type: boolean, description: "whether paths may be left out"}
        federation: {type: string, description: our federation}
        paths: {type: array, items: {type: array, items: {type: string}}, description: "the federations of each path, the origin first"}

    Traces:
      description: Traced calls.
      type: object
      required: [traces]
      properties:
        more: {type: boolean, description: "without `id`: whether earlier traces were dropped"}
        traces:
          description: the newest first
          type: array
          items:
            type: object
            required: [id, at, function, link, result, hops]
            properties:
              id: {type: string, description: the trace's id}
              at: {type: string, format: date-time, description: the call's time}
              function: {type: string, description: the function's name}
              link: {type: string, description: the link's name}
              result: {type: string, description: "`ok`, `failed` or an [error](../concepts/calls.md#error-codes)"}
              hops:
                description: the bridges passed
                type: array
                items:
                  type: object
                  required: [bridge, rule, took_seconds, next_seconds]
                  properties:
                    bridge: {type: string, description: the bridge's name}
                    rule: {type: [string, "null"], description: the rule's id}
                    took_seconds: {type: number, description: the call's duration at that bridge}
                    next_seconds: {type: number, description: the part spent waiting for the next hop}
              cache:
                description: for a cached function
                type: object
                required: [result, age_seconds, saved_seconds]
                properties:
                  result: {type: string, enum: [hit, stale, shared, miss], description: how it was answered}
                  age_seconds: {type: [number, "null"], description: the age of a stored answer}
                  saved_seconds: {type: number, description: the time saved}

    Events:
      description: Recent events.
      type: object
      required: [last, events]
      properties:
        more: {type: boolean, description: "whether `limit` has left earlier events out; with `after`, also whether some may have been dropped"}
        gaps: {type: array, items: {$ref: "#/components/schemas/MissingTime"}, description: "the times of which events were dropped or not recorded"}
        last: {type: integer, description: the number of the latest event}
        events:
          description: the newest that match, the oldest of them first
          type: array
          items:
            type: object
            required: [number, at, kind, link, direction, function, reason, rule, text, age_seconds]
            properties:
              number: {type: integer, description: "its number; 0 for one from the stability record"}
              at: {type: string, format: date-time, description: its time}
              kind:
                description: "as in [`mpregctl events`](mpregctl.md#events)"
                type: string
                enum: [rejected, pruned, returned, link, call, reload, clock]
              link: {type: [string, "null"], description: the link's name}
              direction: {type: [string, "null"], enum: [export, import, null], description: the direction}
              function: {type: [string, "null"], description: the function's name before policy}
              reason:
                description: >-
                  a function's [reason](metrics.md#reasons), a link's state, a call's error, a reload's outcome, or for a clock
                  `offset`, `agrees` or `set`
                type: string
              rule: {type: [string, "null"], description: "the rule that rejected the function, or had accepted it"}
              text: {type: [string, "null"], description: "an explanation, or the author of a reload"}
              age_seconds: {type: [number, "null"], description: "pruned: how long the function had been let through; returned: how long it was away"}
              passed_as: {type: [string, "null"], description: "pruned, returned: the name that its callers use"}
              version: {type: [string, "null"], description: "pruned, returned: the version, if other versions have stayed"}
              party: {anyOf: [{$ref: "#/components/schemas/Party"}, {type: "null"}], description: "pruned, returned: who caused the loss"}
              renamed_to: {type: string, description: "pruned: the name under which it is let through now"}
              by: {type: [string, "null"], enum: [here, far, null], description: "link: which bridge ended it; null if it broke"}
              code: {type: integer, description: "call: the error code"}
              hop: {type: [string, "null"], description: "call: the bridge that refused it"}
              seconds: {type: number, description: "call: its duration"}
              calls: {type: integer, description: "call with the reason `more`: failures that are not listed"}
              similar: {type: integer, description: "with `fold=1`: older events like this one"}

    Stability:
      description: "The [stability](../tasks/stability.md) of the federation's links."
      type: object
      required: [since, until, links]
      properties:
        more: {type: boolean, description: "whether outages or functions count that are not listed"}
        gaps: {type: array, items: {$ref: "#/components/schemas/MissingTime"}, description: "the times in which a figure lacks records"}
        since: {type: string, format: date-time, description: the start of the period}
        until: {type: string, format: date-time, description: "its end, which is not later than now"}
        links: {type: array, items: {$ref: "#/components/schemas/LinkStability"}, description: "the links, with removed ones that existed in the period"}

    LinkStability:
      description: One link in a period.
      type: object
      required: [link, availability, recorded_seconds, down_seconds, outage_count, outages, flaps, stalls, functions, function_count,
        functions_in_use, functions_availability, prunes, returns]
      properties:
        link: {type: string, description: its name}
        availability: {type: [number, "null"], description: "the share of the recorded time in which some sibling could serve it, 0 to 1"}
        recorded_seconds: {type: number, description: the part of the period that counts}
        down_seconds: {type: number, description: "of that, the time of all outages"}
        outage_count: {type: integer, description: "the length of `outages` without a limit"}
        outages: {type: array, items: {$ref: "#/components/schemas/Outage"}, description: "the newest, the oldest of them first"}
        bars: {type: array, items: {type: [number, "null"]}, description: "with `bars`: the availability in each part of the period"}
        flaps: {type: integer, description: "outages with the reason `link_down`"}
        stalls: {type: integer, description: "outages with the reason `stalled`"}
        functions: {type: array, items: {$ref: "#/components/schemas/FunctionStability"}, description: its functions}
        function_count: {type: integer, description: "the length of `functions` without `worst`"}
        functions_in_use: {type: integer, description: functions that were in use}
        functions_availability: {type: [number, "null"], description: their availability together}
        prunes: {type: object, additionalProperties: {type: integer}, description: "lost imports and exports, by reason"}
        returns: {type: integer, description: pruned functions that came back}

    FunctionStability:
      description: One function of a link in a period.
      type: object
      required: [direction, function, link_function, version, in_use, availability, recorded_seconds, down_seconds, outage_count, outages]
      properties:
        direction: {type: string, enum: [export, import], description: the direction}
        function: {type: string, description: its name in our cluster}
        link_function: {type: string, description: its name on the link}
        version: {type: [string, "null"], description: "a version that went while others stayed; null for the function as a whole"}
        in_use: {type: boolean, description: "whether it was [in use](../tasks/stability.md#report-a-period)"}
        availability: {type: [number, "null"], description: "the share of the recorded time in which some sibling could serve it, 0 to 1"}
        recorded_seconds: {type: number, description: the part of the period that counts}
        down_seconds: {type: number, description: "of that, the time of all outages"}
        outage_count: {type: integer, description: "the length of `outages` without a limit"}
        outages: {type: array, items: {$ref: "#/components/schemas/Outage"}, description: "the newest that are not just those of its link, the oldest of them first"}
        bars: {type: array, items: {type: [number, "null"]}, description: "with `bars`: the availability in each part of the period"}

    Outage:
      description: An unbroken time in which no sibling could serve a link or function.
      type: object
      required: [since, until, seconds, reason, party, pruned_at]
      properties:
        since: {type: string, format: date-time, description: "the last sign of life, which may be before the period"}
        until: {type: [string, "null"], format: date-time, description: "its end; null while it lasts"}
        seconds: {type: number, description: its length within the period}
        reason: {type: string, description: "its [reason](../tasks/stability.md#reasons)"}
        party: {anyOf: [{$ref: "#/components/schemas/Party"}, {type: "null"}], description: who caused it}
        pruned_at: {type: [string, "null"], format: date-time, description: "when the function was removed, if it was"}
        retired: {type: boolean, description: "true if an operator has ended it by retiring the function; else absent"}

    StabilityRecord:
      description: A part of the stability record. Its items are for bridges only.
      type: object
      required: [items, process, after, more, witness]
      properties:
        items: {type: array, items: {}, description: "runs of bridges, and the changes of links and functions"}
        process: {type: integer, description: for the next request}
        after: {type: integer, description: likewise}
        more: {type: boolean, description: whether further items wait}
        witness: {type: integer, description: the id of this bridge in the items}

    Party:
      description: "[Who has the fault](admin-api.md#the-verdict)."
      type: string
      enum: [cluster, bridge, path, partner_bridge, partner_cluster]

    Finding:
      description: "A [finding](findings.md#findings)."
      type: object
      required: [id, bridge, subject, link, severity, cause, remedy, runbook, alert, group]
      properties:
        id: {type: string, description: its kind}
        bridge: {type: string, description: the bridge that reports it}
        subject: {type: string, description: what it is about}
        link: {type: [string, "null"], description: the link that it concerns}
        severity:
          description: "`acknowledged` if its alert is acknowledged or silenced"
          type: string
          enum: [failed, warning, note, acknowledged]
        cause: {type: string, description: what is wrong}
        cause_code:
          description: the cause, where it bears on who has the fault. More values may be added
          type: [string, "null"]
          enum: [untrusted, invalid_certificate, just_started, no_subscriber, null]
        side: {type: [string, "null"], enum: [ours, partner, null], description: whose certificate a link's end has refused}
        rule: {type: [string, "null"], description: the policy rule of its backlog}
        remedy: {type: string, description: what to do}
        runbook: {type: string, description: a section of the manual}
        alert: {type: [string, "null"], description: the id of its alert on that bridge}
        group: {type: string, description: its group in the JSON of `doctor`}
        explained_by:
          description: >-
            the id of the [outage](findings.md#one-event-one-alert) whose symptom it is; `new-partner` for a link that waits for its
            first connection; `covered` for one whose traffic a sibling or another path carries; `silence` during a
            [silence](../tasks/planned-work.md)
          type: [string, "null"]
        uncovered:
          description: >-
            the bridge lacks a member of the cluster, and a sibling differs from it or has a link that is down or closed. Then
            `failed` holds on all bridges
          type: boolean
        uncertain: {type: boolean, description: "true if publications may be lost, but the bridge cannot tell"}
        covered: {type: boolean, description: true for an outage during which a sibling or another path carries the traffic}
        party: {$ref: "#/components/schemas/Party", description: who has the fault}
        party_link:
          description: the link or federation of that party, if it is not `link`. For the clock of a sibling, its name. For `still-shared`, the bridge that exports. For `function-lost` during a drain, the sibling that has the fault. For `sibling-unreachable`, the reporting bridge if its own certificate has expired
          type: [string, "null"]
        party_federation:
          description: the federation of a flow's party. Null if that is ours or unknown, or if `link` says all that is known
          type: [string, "null"]
        origin: {type: [string, "null"], description: "the origin of the harmed [flow](findings.md#flows)"}
        topic: {type: [string, "null"], description: our name of its topic}
        since: {type: [string, "null"], format: date-time, description: "when it began, as far as the running bridges have seen"}
        stopped: {type: boolean, description: "whether the harm has stopped, and the finding counts the last minutes"}
        function: {type: [string, "null"], description: "the function, if it is about one"}
        direction: {type: [string, "null"], enum: [export, import, null], description: that of its functions}
        error_type: {type: [string, "null"], description: the function's error}
        function_count: {type: [integer, "null"], description: "for more functions than can be named: their number, with the named ones"}

    Verdict:
      description: >-
        The [summary](admin-api.md#the-verdict) of the findings of all siblings. With the state `ok`, the fields after `text` are
        null.
      type: object
      required: [state, count, text, since, party, bridge, link, finding, origin, function, topic, party_federation]
      properties:
        state: {type: string, enum: [ok, warning, failed], description: a link that waits for its first connection is a warning}
        count: {type: integer, description: "warnings and failures, without the symptoms of a listed outage"}
        text:
          description: one line. It has an error's message only for a client with a token, and only with `error_messages`
          type: string
        since: {type: [string, "null"], format: date-time, description: "the start of the harm, as far as the running bridges have seen"}
        party: {anyOf: [{$ref: "#/components/schemas/Party"}, {type: "null"}], description: who has the fault}
        bridge: {type: [string, "null"], description: the bridge that says so}
        link: {type: [string, "null"], description: "the partner; for a fault behind a hub, the party's federation"}
        finding: {type: [string, "null"], description: the finding's id}
        origin: {type: [string, "null"], description: as in the finding}
        function: {type: [string, "null"], description: as in the finding}
        topic: {type: [string, "null"], description: as in the finding}
        party_federation: {type: [string, "null"], description: as in the finding}

    Findings:
      description: The findings of this bridge and its siblings.
      type: object
      required: [findings, verdict]
      properties:
        findings:
          description: causes before their symptoms. Each bridge lists up to 20 of one id and severity
          type: array
          items:
            type: object
            allOf: [{$ref: "#/components/schemas/Finding"}]
            required: [also_on]
            properties:
              also_on: {type: array, items: {type: string}, description: the other bridges that report the same}
        verdict: {$ref: "#/components/schemas/Verdict", description: their summary}

    Alerts:
      description: The [alerts](../runbook/alerts.md) of a bridge.
      type: object
      required: [alerts, webhook]
      properties:
        more: {type: boolean, description: "whether it has 200 resolved alerts, so that earlier ones may be gone"}
        alerts:
          description: active alerts, the oldest first, then the last 200 resolved ones
          type: array
          items:
            type: object
            required: [id, rule, subject, condition, severity, state, value, limit, message, began_at, fired_at, resolved_at,
              acknowledged_at]
            properties:
              id: {type: string, description: its id}
              rule: {type: string, description: its alert rule}
              subject: {type: string, description: what it is about}
              condition: {type: string, description: the rule's condition}
              severity: {type: string, description: the rule's severity}
              state: {type: string, enum: [pending, firing, resolved], description: "`pending`: the condition has not held long enough"}
              value: {type: number, description: the measured value}
              limit: {type: number, description: the rule's limit}
              message: {type: string, description: a text for the operator}
              began_at: {type: [string, "null"], format: date-time, description: "when the condition began; for an alert from before a restart, when it fired"}
              fired_at: {type: [string, "null"], format: date-time, description: when it fired}
              resolved_at: {type: [string, "null"], format: date-time, description: when it was resolved}
              acknowledged_at: {type: [string, "null"], format: date-time, description: when it was acknowledged}
        webhook:
          description: the delivery of alerts
          type: object
          required: [enabled, sent, failed, sent_at, fault]
          properties:
            enabled: {type: boolean, description: whether a URL is configured}
            sent: {type: integer, description: messages delivered}
            failed: {type: integer, description: failed attempts}
            sent_at: {type: [string, "null"], format: date-time, description: the last delivery}
            fault: {type: [string, "null"], description: why the last message was not delivered}

    Silence:
      description: "A [silence](../tasks/planned-work.md)."
      type: object
      required: [id, kind, name, until, author, comment]
      properties:
        id: {type: string, description: its id}
        kind: {type: string, enum: [partner, function, topic, bridge], description: what is silenced}
        name: {type: string, description: the name of that}
        until: {type: string, format: date-time, description: its end}
        author: {type: [string, "null"], description: who made it}
        comment: {type: [string, "null"], description: why}

    Silences:
      description: The silences in force.
      type: object
      required: [silences]
      properties:
        silences: {type: array, items: {$ref: "#/components/schemas/Silence"}, description: those of all siblings}

    SilenceRequest:
      description: A new silence. It has exactly one of `link`, `function`, `topic` and `bridge`, of up to 255 bytes.
      type: object
      allOf: [{$ref: "#/components/schemas/Author"}]
      required: [seconds]
      properties:
        seconds: {type: number, description: "its duration, from 1 second to 30 days"}
        link: {type: [string, "null"], description: "a link, which stands for its partner"}
        function: {type: [string, "null"], description: a function's exact name}
        topic: {type: [string, "null"], description: a topic or pattern}
        bridge: {type: [string, "null"], description: a bridge's name}
        comment: {type: [string, "null"], description: why}

    SilenceEndRequest:
      description: The silence to end.
      type: object
      allOf: [{$ref: "#/components/schemas/Author"}]
      required: [id]
      properties:
        id: {type: string, description: its id}

    SilenceChange:
      description: A silence that was added or ended.
      type: object
      allOf: [{$ref: "#/components/schemas/Stored"}]
      required: [silence]
      properties:
        silence: {$ref: "#/components/schemas/Silence", description: that silence}

    UnshareSet:
      description: Unshares by the partner's federation, and then by id. An id begins with `unshared-`, and ends with a dot and 12 random hexadecimal digits.
      type: object
      additionalProperties:
        type: object
        additionalProperties:
          type: object
          required: [section, direction]
          properties:
            section: {type: string, enum: [functions, topics, services], description: the kind of names}
            direction: {type: string, enum: [export, import], description: the direction}
            pattern: {type: string, description: the names}
            origin: {type: string, description: "in place of `pattern`: the exports of all sections that have this origin"}
            author: {type: string, description: who made it}
            bridge: {type: string, description: where it was made}
            at: {type: string, description: when it was made}
            except: {type: object, additionalProperties: {}, description: "the patterns that were shared again, each with `author` and `at`"}
            lifted: {type: object, additionalProperties: {}, description: "it has ended: `author` and `at` of the `share`, or empty if a newer unshare has replaced it"}

    Unshares:
      description: The stored unshares, also the last lifted ones.
      type: object
      required: [unshares]
      properties:
        unshares: {$ref: "#/components/schemas/UnshareSet", description: those of all siblings}
        overruled:
          description: rules in use that accept some names of an unshare
          type: array
          items:
            type: object
            required: [link, rule, names, reason]
            properties:
              link: {type: string, description: the link's name}
              rule: {type: string, description: the rule's id}
              names: {type: string, description: "what the unshare stops, in words"}
              reason: {type: string, description: "who made it, and when"}

    UnshareRequest:
      description: Entries to merge into the stored unshares. A known entry can only gain `except` and `lifted`.
      type: object
      required: [unshares]
      properties:
        unshares: {$ref: "#/components/schemas/UnshareSet", description: the new and the changed entries}
        force: {type: boolean, description: ignore the guard}
        author: {type: string, description: "who asks, for the audit"}

    UnshareEffect:
      description: What a change of the unshares would alter on this bridge.
      type: object
      required: [links, needs_force]
      properties:
        needs_force: {type: boolean, description: the guard refuses it without `force`}
        links:
          description: the effect on each link
          type: array
          items:
            type: object
            required: [link, counts, differences]
            properties:
              link: {type: string, description: the link's name}
              counts: {type: object, additionalProperties: {type: integer}, description: "as in `/v1/policy/differences`"}
              differences: {type: array, items: {$ref: "#/components/schemas/NameDifference"}, description: "up to 1,000 of each section"}

    UnshareChange:
      description: An accepted change of the unshares. Only a preview lists its effect.
      type: object
      allOf: [{$ref: "#/components/schemas/Stored"}]
      required: [news]
      properties:
        news:
          description: the decisions that this bridge did not know
          type: array
          items:
            type: object
            required: [partner, author, text]
            properties:
              partner: {type: string, description: the partner's federation}
              author: {type: string, description: who made it}
              text: {type: string, description: the decision in words}

    PolicyState:
      description: The present step of a change of policies.
      type: string
      enum: [idle, loading, comparing, applying, confirming, reverting, shadowing]

    PolicyOutcome:
      description: How a change of policies has ended.
      type: string
      enum: [none, applied, compared, shadowed, guarded, reverted, no_memory, invalid, blocked]

    PolicyVersion:
      description: A confirmed version of the policies.
      type: object
      required: [version, applied_at, author, origin]
      properties:
        version: {type: integer, description: its number}
        applied_at: {type: string, format: date-time, description: when it came into use}
        author: {type: string, description: who applied it}
        origin: {type: string, enum: [start, file, apply, rollback], description: how it came into use}

    Policies:
      description: The newest confirmed version, and the last change.
      type: object
      allOf: [{$ref: "#/components/schemas/PolicyVersion"}, {$ref: "#/components/schemas/Stored"}]
      required: [policies, reload, reloads]
      properties:
        unshares:
          description: the stored unshares that hold
          type: array
          items:
            type: object
            required: [partner, rule, names, author, bridge, at]
            properties:
              partner: {type: string, description: the partner's federation}
              rule: {type: string, description: "its id, which stands for a rule's in other answers"}
              names: {type: string, description: "what it stops, in words"}
              author: {type: string, description: who made it}
              bridge: {type: string, description: where it was made}
              at: {type: string, description: when it was made}
        policies:
          description: the policies in use, also before confirmation
          type: array
          items:
            type: object
            required: [policy, file, links, rules]
            properties:
              policy: {type: string, description: its name}
              file: {type: string, description: its file}
              links: {type: array, items: {type: string}, description: its links}
              rules:
                description: counts of its rules
                type: object
                required: [export, import]
                properties:
                  export: {type: integer, description: for export}
                  import: {type: integer, description: for import}
        reload:
          description: the last change
          type: object
          required: [number, state, outcome, previous_outcome, faults, confirm_seconds_left, guarded]
          properties:
            number: {type: integer, description: its number}
            state: {$ref: "#/components/schemas/PolicyState", description: its step}
            outcome: {$ref: "#/components/schemas/PolicyOutcome", description: its outcome}
            previous_outcome: {$ref: "#/components/schemas/PolicyOutcome", description: that of the change before}
            faults: {anyOf: [{$ref: "#/components/schemas/FileMessages"}, {type: "null"}], description: null while loading}
            confirm_seconds_left: {type: [number, "null"], description: until it is rolled back}
            guarded:
              description: why the guard has refused it
              type: [object, "null"]
              required: [link, vanish, of, withdraw_max_percent]
              properties:
                link: {type: string, description: the link's name}
                section: {type: string, enum: [topics, services], description: absent for functions}
                direction: {type: string, enum: [export, import], description: the side that would lose too many}
                vanish: {type: integer, description: its names that would vanish}
                of: {type: integer, description: its names that pass now}
                withdraw_max_percent: {type: integer, description: the guard's limit}
        reloads: {type: object, additionalProperties: {type: integer}, description: changes by outcome}

    PolicyVersions:
      description: The versions that a rollback can return to.
      type: object
      required: [versions]
      properties:
        versions:
          description: up to 10, the newest first
          type: array
          items:
            type: object
            allOf: [{$ref: "#/components/schemas/PolicyVersion"}]
            required: [current, policies]
            properties:
              current: {type: boolean, description: whether it is the newest}
              policies: {type: array, items: {type: string}, description: the names of its policies}
              keys:
                description: with `changes`, what it has changed; null for the oldest version, and above 256 KiB of changed files
                type: [array, "null"]
                items: {$ref: "#/components/schemas/PolicyKeyChanges"}

    PolicyKeyChanges:
      description: The changed keys of the links that share a policy.
      type: object
      required: [links, changes, more]
      properties:
        links: {type: array, items: {type: string}, description: the links that share these changes}
        changes: {type: array, items: {$ref: "#/components/schemas/KeyChange"}, description: the changes}
        more: {type: boolean, description: whether some are left out}

    PolicyDifferences:
      description: What the last change, comparison or shadow alters.
      type: object
      required: [state, outcome, keys, discards, links]
      properties:
        state: {$ref: "#/components/schemas/PolicyState", description: its step}
        outcome: {$ref: "#/components/schemas/PolicyOutcome", description: its outcome}
        keys:
          description: "changed keys, as in [`policy diff`](mpregctl.md#policy-diff)"
          type: array
          items: {$ref: "#/components/schemas/PolicyKeyChanges"}
        needs_force: {type: boolean, description: "after a comparison: the guard would refuse the change"}
        discards:
          description: backlogs that would lose publications
          type: array
          items:
            type: object
            required: [link, rule, waiting, examined, discarded, excess_bytes]
            properties:
              link: {type: string, description: the link's name}
              rule: {type: string, description: the rule's id}
              waiting: {type: integer, description: publications held}
              examined: {type: integer, description: those evaluated}
              discarded: {type: integer, description: those of them that would be lost}
              excess_bytes: {type: integer, description: bytes above the new size limit}
        links:
          description: the effect on each link
          type: array
          items:
            type: object
            required: [link, whole, compared, compared_in_sections, accepted, counts, differences]
            properties:
              link: {type: string, description: the link's name}
              whole: {type: boolean, description: whether the comparison is complete}
              compared: {type: integer, description: names compared}
              compared_in_sections: {type: integer, description: the topics and services among them}
              accepted: {type: integer, description: names that passed before}
              counts:
                description: differences by kind
                type: object
                required: [appear, vanish, rename, alter]
                properties:
                  appear: {type: integer, description: names that begin to pass}
                  vanish: {type: integer, description: names that no longer pass}
                  rename: {type: integer, description: those that get another name}
                  alter: {type: integer, description: those that get other attributes}
              differences:
                description: up to 1,000 of each section
                type: array
                items: {$ref: "#/components/schemas/NameDifference"}

    NameDifference:
      description: What a change does to one name.
      type: object
      required: [kind, direction, function, before, after, rule_before, rule_after]
      properties:
        kind: {type: string, enum: [appear, vanish, rename, alter], description: what happens}
        section: {type: string, enum: [topics, services], description: absent for functions}
        direction: {type: string, enum: [export, import], description: the direction}
        function: {type: string, description: the name before policy}
        version: {type: string, description: the function's version before policy; absent for topics and services}
        before: {type: [string, "null"], description: the old result}
        after: {type: [string, "null"], description: the new result}
        rule_before: {type: [string, "null"], description: the old rule}
        rule_after: {type: [string, "null"], description: the new rule}
        at: {type: string, format: date-time, description: "when it takes effect, if that is later"}

    PolicyStats:
      description: How often each rule has decided.
      type: object
      required: [since, rules]
      properties:
        since: {type: string, format: date-time, description: the last change of a policy}
        rules:
          description: each rule of each link
          type: array
          items:
            type: object
            required: [policy, link, direction, rule, hits, last_hit, since]
            properties:
              policy: {type: string, description: its policy}
              link: {type: string, description: the link's name}
              section: {type: string, enum: [topics, services], description: absent for functions}
              direction: {type: string, enum: [export, import], description: the direction}
              rule: {type: string, description: the rule's id}
              hits: {type: integer, description: its decisions}
              last_hit: {type: [string, "null"], format: date-time, description: the last of them}
              since: {type: string, format: date-time, description: the start of the count}

    PolicyRules:
      description: The rules of a link. Texts are for people, and are cut at 2,000 bytes.
      type: object
      required: [link, file, rules]
      properties:
        link: {type: string, description: the link's name}
        file: {type: [string, "null"], description: the policy's file}
        rules:
          description: in their order
          type: array
          items:
            type: object
            required: [section, direction, rule, action, match, rename, options, reason, hits]
            properties:
              section: {type: string, enum: [functions, topics, services], description: the part of the policy}
              direction: {type: string, enum: [export, import], description: the direction}
              rule: {type: string, description: the rule's id}
              action: {type: string, enum: [accept, reject], description: what it does}
              match: {type: string, description: its conditions}
              rename: {type: [string, "null"], description: its renaming}
              options: {type: [string, "null"], description: its other keys}
              reason: {type: [string, "null"], description: its `reason`}
              hits: {type: [integer, "null"], description: its decisions; null if they are not counted}
              inactive: {type: [string, "null"], description: "`expired` after its period, `pending` before it, and else null"}

    Attributes:
      description: A function as a policy sees it.
      type: object
      required: [function, function_id, version, tags, resources, scope, origin, path, cost, preference, ttl_seconds]
      properties:
        function: {type: string, description: the function's name}
        function_id: {type: string, description: its id}
        version: {type: string, description: its version}
        tags: {type: array, items: {type: string}, description: its tags}
        resources: {type: array, items: {type: string}, description: its resources}
        scope: {type: string, description: its scope}
        origin: {type: string, description: the federation that it comes from}
        path: {type: array, items: {type: string}, description: "the federations passed, the origin first"}
        cost: {type: integer, description: the route's cost}
        preference: {type: integer, description: its preference}
        ttl_seconds: {type: [number, "null"], description: its lifetime}

    AcceptedName:
      description: An accepted topic or service.
      type: object
      properties:
        topic: {type: string, description: the topic's new name}
        service: {type: string, description: the service's new name}
        replies: {type: boolean, description: whether replies to the topic pass}

    Explanation:
      description: "A [decision of a policy](policy.md#explaining-a-decision)."
      type: object
      allOf: [{$ref: "#/components/schemas/Choice"}]
      required: [action, rule, reason, advertisement, trace, weight, merge, compression, limits]
      properties:
        action: {type: string, enum: [accept, reject], description: the decision}
        rule: {type: string, description: the rule's id}
        reason: {type: [string, "null"], description: the rule's `reason`}
        advertisement:
          description: what passes; null if it is rejected
          anyOf: [{$ref: "#/components/schemas/Attributes"}, {$ref: "#/components/schemas/AcceptedName"}, {type: "null"}]
        trace:
          description: the rules that were tried
          type: array
          items:
            type: object
            required: [rule, file, line, matched, failed_on, item]
            properties:
              rule: {type: string, description: the rule's id}
              file: {type: string, description: its file}
              line: {type: integer, description: its line}
              matched: {type: boolean, description: whether it matched}
              failed_on: {type: [string, "null"], description: the condition that failed}
              item: {type: [string, "null"], description: the item of that condition}
        weight: {type: [integer, "null"], description: an import's weight}
        merge: {type: boolean, description: the rule's `merge`}
        compression: {type: [string, "null"], enum: [auto, "off", null], description: the rule's `compression`}
        origin_header: {type: string, description: the rule's `origin_header`}
        limits:
          description: the rule's `limits`; one that is not set is null
          type: [object, "null"]
          required: [rate, burst]
          properties:
            rate: {type: [string, "null"], description: "the rate, such as `10/s`"}
            burst: {type: [integer, "null"], description: the burst}
            size_bytes: {type: [integer, "null"], description: "topic: the largest publication"}
            in_flight: {type: [integer, "null"], description: "function: the most open calls"}
            timeout_seconds: {type: [number, "null"], description: "function: the longest call"}
            args_bytes: {type: [integer, "null"], description: "function: the largest arguments"}
            result_bytes: {type: [integer, "null"], description: "function: the largest result"}
        keep:
          description: the rule's `keep`
          type: object
          required: [for_seconds, size_bytes, rate]
          properties:
            for_seconds: {type: number, description: the greatest age}
            size_bytes: {type: [integer, "null"], description: the greatest size}
            rate: {type: [string, "null"], description: the rate of catching up}
        cache:
          description: the rule's `cache`
          type: object
          required: [for_seconds, stale_seconds, size_bytes, purge_on]
          properties:
            for_seconds: {type: number, description: how long an answer is fresh}
            stale_seconds: {type: number, description: how long it may then be stale}
            size_bytes: {type: [integer, "null"], description: the memory of an import}
            purge_on:
              description: the topic or topics that end the answers
              anyOf: [{type: string}, {type: array, items: {type: string}}, {type: "null"}]
        caching:
          description: the cache in effect, if an end has `cache`
          type: object
          required: [lacks]
          properties:
            lacks: {type: [string, "null"], enum: [here, partner, null], description: the end that lacks the key}
            for_seconds: {type: number, description: "import: how long an answer is fresh"}
            stale_seconds: {type: number, description: "import: how long it may then be stale"}
            not_stored:
              description: for 5 minutes, if the last result was not stored
              type: object
              required: [reason, text]
              properties:
                reason: {type: string, description: "the [reason](../tasks/cache.md#watch-it)"}
                text: {type: string, description: that reason in words}
        state: {type: string, enum: [exported, denied, imported, rejected, absent], description: "function: its state in the bridge"}
        state_reason: {type: [string, "null"], description: "function: why it does not pass"}
        state_text: {type: [string, "null"], description: "function: that reason in words"}
        in: {$ref: "#/components/schemas/Attributes", description: "function: before policy"}
        spec_digest: {type: [string, "null"], description: "function: the digest of this class of providers"}
        origin: {type: string, description: "topic, service: its origin"}
        path: {type: array, items: {type: string}, description: "topic, service: its path"}

    Explanations:
      description: The decisions about one name.
      type: object
      required: [link, direction, link_closed, explanations]
      properties:
        function: {type: string, description: the parameter}
        topic: {type: string, description: the parameter}
        service: {type: string, description: the parameter}
        link: {type: string, description: the link's name}
        direction: {type: string, enum: [export, import], description: the direction}
        link_closed: {$ref: "#/components/schemas/LinkClosed", description: why the link is closed}
        explanations: {type: array, items: {$ref: "#/components/schemas/Explanation"}, description: one for each class of providers of each advertisement of that name}
        notes:
          description: the [limits](../concepts/providers.md#limits) that apply to the function, or the block on the path of a topic or service
          type: array
          items:
            type: object
            required: [id, text]
            properties:
              id: {type: string, enum: [many_classes, blocked_path], description: which limit}
              text: {type: string, description: the limit in words}

    File:
      description: A file of a policy.
      type: object
      required: [path, text]
      properties:
        path: {type: string, description: its name}
        text: {type: string, description: its content}

    PolicySource:
      description: The policy that a link uses.
      type: object
      required: [federation, link, link_federation, source]
      properties:
        federation: {type: string, description: our federation}
        link: {type: string, description: the link's name}
        link_federation: {type: string, description: the partner's federation}
        source:
          description: null without a policy
          type: [object, "null"]
          required: [text, includes]
          properties:
            text: {type: string, description: its content}
            includes: {type: array, items: {$ref: "#/components/schemas/File"}, description: the files that it includes}

    PolicyRequest:
      description: How to change policies.
      type: object
      allOf: [{$ref: "#/components/schemas/ReloadRequest"}]
      properties:
        confirm_within_seconds: {type: number, description: roll back unless it is confirmed in this time; at most 86400}

    PolicyFiles:
      description: Policies that replace those of the links that they name. The body may have 16 MiB.
      type: object
      allOf: [{$ref: "#/components/schemas/PolicyRequest"}]
      required: [files]
      properties:
        files:
          description: "1 to 64 policies"
          type: array
          items:
            type: object
            allOf: [{$ref: "#/components/schemas/File"}]
            properties:
              includes: {type: array, items: {$ref: "#/components/schemas/File"}, description: the files that it includes}

    ShadowEnd:
      description: The end of a shadow.
      type: object
      allOf: [{$ref: "#/components/schemas/Author"}]
      required: [stop]
      properties:
        stop: {type: boolean, description: "true"}

    RollbackRequest:
      description: The version to return to.
      type: object
      allOf: [{$ref: "#/components/schemas/PolicyRequest"}]
      properties:
        version: {type: integer, description: its number; by default the previous one}

    PolicyChange:
      description: A change of policies. `/v1/policy` shows its progress.
      type: object
      allOf: [{$ref: "#/components/schemas/Stored"}]
      required: [state, number]
      properties:
        state: {$ref: "#/components/schemas/PolicyState", description: its step}
        number: {type: integer, description: its number}

    Audit:
      description: The [audit](audit.md).
      type: object
      required: [records]
      properties:
        more: {type: boolean, description: "whether `limit` has left earlier records out"}
        gaps: {type: array, items: {$ref: "#/components/schemas/MissingTime"}, description: "the time whose records were deleted for space"}
        records:
          description: the newest that match, the oldest of them first
          type: array
          items:
            type: object
            required: [number, at, hash, action, subject, outcome, reason, token, certificate, address, author, difference]
            properties:
              number: {type: integer, description: its position in the chain}
              at: {type: string, format: date-time, description: its time}
              hash: {type: string, description: "its [hash](audit.md#verifying)"}
              action:
                description: >-
                  `link.VERB`; `partner.block` and `partner.unblock` for a decision that was learned from a sibling; `policy.apply`,
                  `policy.reload`, `policy.confirm`, `policy.rollback`, `reload`, `alerts.acknowledge`, `silences.add`,
                  `silences.end`, `unshares.change`, `sibling.forget`, `connection.accept`, `start`, `stop`, `audit.summary`
                type: string
              subject: {type: [string, "null"], description: "the links, the alert, or what is silenced; for `start` the program's version"}
              outcome:
                description: >-
                  `applied` or `refused`; for policies and reloads also `invalid`, `guarded`, `unconfirmed`, `confirmed`, `reverted`
                  and their other outcomes; for `start` `new` or `restored`
                type: string
              reason: {type: [string, "null"], description: more about the outcome}
              token:
                description: >-
                  the [token's name](admin-api.md#access). This and the next two are null for signals, watched files and timeouts
                type: [string, "null"]
              certificate: {type: [string, "null"], description: the name in the client's certificate}
              address: {type: [string, "null"], description: the client's address}
              via:
                description: >-
                  the [sibling](../tasks/second-bridge.md#see-all-bridges) that passed the request on. The three fields above then describe its client. For a silence or a block that this bridge has learned they are null, and that sibling's audit has them
                type: string
              author:
                description: what the client said of itself, which is not verified; or `signal HUP`, `file change`
                type: [string, "null"]
              difference:
                description: changed lines of policies, changed configuration keys, or the link's previous state; at most 200 lines
                type: array
                items: {type: string}

    AuditCheck:
      description: "The result of [verifying](audit.md#verifying) the audit."
      type: object
      required: [problem, records, first, last, hash]
      properties:
        problem: {type: [string, "null"], description: null if it is intact}
        records: {type: integer, description: its records}
        first: {type: [number, "null"], description: "the first number, which is whole unless the audit is damaged"}
        last: {type: [number, "null"], description: the last number}
        hash: {type: [string, "null"], description: the last hash}

    Percentiles:
      description: Durations of calls.
      type: object
      required: [calls, p50_seconds, p95_seconds, p99_seconds]
      properties:
        calls: {type: integer, description: calls measured}
        p50_seconds: {type: number, description: the median}
        p95_seconds: {type: number, description: the 95th percentile}
        p99_seconds: {type: number, description: the 99th percentile}

    Latency:
      description: The durations of calls that were answered or timed out. A part without calls is null.
      type: object
      required: [total, path, far, max_seconds]
      properties:
        total: {anyOf: [{$ref: "#/components/schemas/Percentiles"}, {type: "null"}], description: the whole call}
        path: {anyOf: [{$ref: "#/components/schemas/Percentiles"}, {type: "null"}], description: "import: the part on the link"}
        far:
          description: "import: the part from the partner's bridge on"
          anyOf: [{$ref: "#/components/schemas/Percentiles"}, {type: "null"}]
        max_seconds: {type: number, description: the longest call}

    CallSums:
      description: The calls of a function or link.
      type: object
      required: [link, direction, calls, failed, refused]
      properties:
        link: {type: [string, "null"], description: the link; null if none was found}
        direction: {type: string, enum: [export, import], description: "`export`: the partner called. `import`: this bridge called"}
        calls: {type: integer, description: ended calls}
        failed: {type: integer, description: those whose function failed}
        refused: {type: integer, description: "those that did not reach it, or got no answer"}

    UsageRow:
      description: A row of usage.
      type: object
      allOf: [{$ref: "#/components/schemas/CallSums"}]
      required: [seconds]
      properties:
        member: {type: [string, "null"], description: "the session, such as `eu~2`, unless it is the link's first"}
        federation: {type: [string, "null"], description: the partner's federation}
        seconds: {type: number, description: the summed duration}
        latency: {$ref: "#/components/schemas/Latency", description: absent in recent rows with details}

    UsageNames:
      description: The function of a row of usage.
      type: object
      required: [function]
      properties:
        function: {type: [string, "null"], description: its name in our cluster; null for `(other)`}
        link_function: {type: [string, "null"], description: "with details: its name on the link"}
        rule: {type: [string, "null"], description: "with details: the rule that accepted it"}

    StoredUsageRow:
      description: A row of stored usage.
      type: object
      allOf: [{$ref: "#/components/schemas/UsageRow"}]
      required: [args_bytes, result_bytes, max_args_bytes, max_result_bytes, max_seconds, max_answered_seconds, max_hour_calls,
        max_hour_seconds]
      properties:
        args_bytes: {type: integer, description: the summed arguments}
        result_bytes: {type: integer, description: the summed results}
        max_args_bytes: {type: integer, description: the largest arguments of an answered call}
        max_result_bytes: {type: integer, description: the largest result of an answered call}
        max_seconds: {type: number, description: the longest call}
        max_answered_seconds: {type: number, description: the longest answered call}
        max_hour_calls: {type: integer, description: the calls of the busiest hour}
        max_hour_seconds: {type: number, description: the summed duration of the busiest hour}

    MissingTime:
      description: "A time of which an answer [lacks records](admin-api.md#incomplete-answers)."
      type: object
      required: [from, until]
      properties:
        from: {type: string, format: date-time, description: the start}
        until: {type: string, format: date-time, description: the end}

    Usage:
      description: "The [usage](usage.md#usage) of a period."
      type: object
      required: [from, until, more, gaps, links, functions, cache, topics, streams]
      properties:
        from: {type: string, format: date-time, description: its start}
        until: {type: string, format: date-time, description: its end}
        more: {type: boolean, description: whether `limit` has left functions out}
        gaps: {type: array, items: {$ref: "#/components/schemas/MissingTime"}, description: "periods without a record"}
        links: {type: array, items: {$ref: "#/components/schemas/StoredUsageRow"}, description: each link and direction}
        functions:
          description: the most called first
          type: array
          items:
            type: object
            allOf: [{$ref: "#/components/schemas/StoredUsageRow"}, {$ref: "#/components/schemas/UsageNames"}]
            properties:
              facts:
                description: "with details: the advertisements that the policy evaluated"
                type: array
                items:
                  type: object
                  required: [function, function_id, version, tags, resources, scope, origin, path]
                  properties:
                    function: {type: [string, "null"], description: the function's name}
                    function_id: {type: [string, "null"], description: its id}
                    namespace: {type: string, description: "if its server has [qualified the name](policy.md#names-without-a-dot)"}
                    version: {type: [string, "null"], description: its version}
                    tags: {type: array, items: {type: string}, description: its tags}
                    resources: {type: array, items: {type: string}, description: its resources}
                    scope: {type: [string, "null"], description: its scope}
                    origin: {type: [string, "null"], description: the federation that it comes from}
                    path: {type: array, items: {type: string}, description: "the federations passed, the origin first"}
                    spec_digest: {type: [string, "null"], description: the digest of its signature}
        cache:
          description: cached imports
          type: array
          items:
            type: object
            allOf: [{$ref: "#/components/schemas/CacheUse"}]
            required: [link, function]
            properties:
              link: {type: string, description: the link's name}
              function: {type: string, description: the function's name}
        topics:
          description: the topic rules that were used
          type: array
          items:
            type: object
            allOf: [{$ref: "#/components/schemas/TopicUse"}]
            required: [link, member, direction, rule]
            properties:
              link: {type: string, description: the link's name}
              member: {type: [string, "null"], description: "the session, unless it is the link's first"}
              direction: {type: string, enum: [export, import], description: the direction}
              rule: {type: string, description: the rule's id}
        streams:
          description: each export rule
          type: array
          items:
            type: object
            allOf: [{$ref: "#/components/schemas/Outcomes"}]
            required: [link, rule]
            properties:
              link: {type: string, description: the link's name}
              rule: {type: string, description: the rule's id}

    RecentUsage:
      description: The calls of the last 2.5 to 5 minutes.
      type: object
      required: [seconds, transit_calls, links, functions]
      properties:
        seconds: {type: number, description: the length of that period}
        transit_calls: {type: integer, description: calls that count both as an export and as an import}
        links: {type: array, items: {$ref: "#/components/schemas/UsageRow"}, description: each link and direction}
        functions:
          description: each called function
          type: array
          items:
            type: object
            allOf: [{$ref: "#/components/schemas/UsageRow"}, {$ref: "#/components/schemas/UsageNames"}]
            properties:
              failing: {type: boolean, description: "with `details=0`: whether it is [failing](usage.md#what-is-usual)"}

    FunctionHealth:
      description: "A function compared with [what is usual](usage.md#what-is-usual)."
      type: object
      required: [function]
      properties:
        function: {type: [string, "null"], description: the function's name}
        state: {type: [string, "null"], enum: [usual, failing, slow, recovered, null], description: the worst state on any sibling}
        gone: {type: boolean, description: "whether it is [pruned](../tasks/stability.md#pruning) now, or a version that callers miss is"}
        since: {type: [string, "null"], format: date-time, description: when that began}
        rule: {type: [string, "null"], description: the alert rule whose limit it misses}
        usual:
          description: its usual figures
          type: [object, "null"]
          required: [success_ratio, typical_seconds]
          properties:
            success_ratio: {type: [number, "null"], description: the share of calls that succeed}
            typical_seconds: {type: [number, "null"], description: their duration}
        errors:
          description: its errors, the latest first
          type: array
          items:
            type: object
            required: [type, refused, count, first_at, last_at, message]
            properties:
              type: {type: string, description: "the `error_type`, or the name of a refusal"}
              refused: {type: boolean, description: whether it is a refusal}
              count: {type: integer, description: its occurrences}
              first_at: {type: string, format: date-time, description: the first}
              last_at: {type: string, format: date-time, description: the last}
              message: {type: [string, "null"], description: "the last message, with `has_messages`"}

    LedgerRow:
      description: Recent calls, added up over the siblings by federation, direction and function.
      type: object
      allOf: [{$ref: "#/components/schemas/CallSums"}]
      required: [federation, calls_per_second, success_ratio, latency, path_share, provider_share]
      properties:
        federation: {type: [string, "null"], description: the partner's federation}
        calls_per_second: {type: number, description: their rate}
        success_ratio: {type: [number, "null"], description: the share that succeeded}
        latency: {$ref: "#/components/schemas/Latency", description: their durations}
        path_share: {type: [number, "null"], description: "import: the share of time on the link"}
        provider_share: {type: [number, "null"], description: "import: the share from the partner's bridge on"}

    Ledger:
      description: "[What callers get](usage.md#what-callers-get)."
      type: object
      required: [functions, partners, bridges, has_messages, more]
      properties:
        functions:
          description: the worst first
          type: array
          items: {type: object, allOf: [{$ref: "#/components/schemas/LedgerRow"}, {$ref: "#/components/schemas/FunctionHealth"}]}
        partners: {type: array, items: {$ref: "#/components/schemas/LedgerRow"}, description: each partner and direction}
        bridges:
          description: the bridges that were asked
          type: array
          items:
            type: object
            required: [bridge]
            properties:
              bridge: {type: string, description: the bridge's name}
              has_ledger: {type: boolean, description: true if it has answered}
              error: {type: string, description: why it cannot be asked}
        has_messages: {type: boolean, description: whether this client gets the messages of errors}
        more: {type: boolean, description: "whether a bridge has left out rows, so that the last sums may be too low"}

    LedgerPartRow:
      description: The recent calls of one bridge.
      x-siblings-only: true
      type: object
      allOf: [{$ref: "#/components/schemas/CallSums"}]
      required: [federation, buckets, latency]
      properties:
        federation: {type: [string, "null"], description: the partner's federation}
        buckets: {type: object, additionalProperties: {type: array, items: {}}, description: a histogram for each part of the latency}
        latency:
          description: what the histograms lack
          type: object
          required: [max_seconds]
          properties:
            max_seconds: {type: number, description: the longest call}

    LedgerPart:
      description: What a bridge answers when a sibling asks for its ledger.
      x-siblings-only: true
      type: object
      required: [links, functions]
      properties:
        seconds: {type: number, description: the length of the period}
        more: {type: boolean, description: whether rows are left out}
        links: {type: array, items: {$ref: "#/components/schemas/LedgerPartRow"}, description: each link and direction}
        functions:
          description: each function
          type: array
          items: {type: object, allOf: [{$ref: "#/components/schemas/LedgerPartRow"}, {$ref: "#/components/schemas/FunctionHealth"}]}

    Empty:
      description: An object without fields.
      type: object

    MonitorError:
      description: A request for a monitoring page that has failed.
      type: object
      allOf: [{$ref: "#/components/schemas/Stored"}]
      required: [status, message]
      properties:
        status: {type: string, description: "`error`"}
        message: {type: string, description: what is wrong}

    MonitorPage:
      description: The fields of most monitoring pages. Their times are Unix seconds, and their rates cover 5 minutes.
      type: object
      required: [status, timestamp]
      properties:
        status: {type: string, description: "`ok`: the request was served"}
        timestamp: {type: [number, "null"], description: the time of the answer}
        more: {type: boolean, description: "only if true: paths, routes or clusters may be left out"}

    MonitorHealth:
      description: The health of a cluster or connection.
      type: string
      enum: [healthy, degraded, critical, unavailable]

    MonitorEndpoint:
      description: A monitoring page.
      type: object
      required: [path, method, description]
      properties:
        path: {type: string, description: its route}
        method: {type: string, enum: [GET, POST], description: its method}
        description: {type: string, description: what it shows}

    MonitorIndex:
      description: The list of monitoring pages.
      type: object
      required: [service, version, federation_mode, cluster_id, monitoring_port, endpoints, timestamp]
      properties:
        service: {type: string, description: the name that MPREG's tools expect}
        version: {type: string, description: the program's version}
        federation_mode: {type: string, description: which other clusters are let in}
        cluster_id: {type: string, description: the cluster's id}
        monitoring_port: {type: integer, description: "the port of `monitoring.listen`, or 0"}
        endpoints: {type: array, items: {$ref: "#/components/schemas/MonitorEndpoint"}, description: the pages}
        timestamp: {type: [number, "null"], description: the time of the answer}

    MonitorAlert:
      description: An alert, finding or bottleneck.
      type: object
      required: [alert_id, severity, metric_name, current_value, threshold_value, cluster_id, node_id, timestamp, message, resolved]
      properties:
        alert_id: {type: string, description: its id}
        severity: {type: string, description: its severity}
        metric_name: {type: string, description: its condition}
        current_value: {type: [number, "null"], description: the measured value}
        threshold_value: {type: [number, "null"], description: the limit}
        cluster_id: {type: string, description: the cluster's id}
        node_id: {type: [string, "null"], description: the member concerned}
        timestamp: {type: [number, "null"], description: its time}
        message: {type: string, description: a text for the operator}
        resolved: {type: boolean, description: whether it has ended}

    MonitorCluster:
      description: A cluster; on a bridge, a federation.
      type: object
      required: [cluster_id, status, health_score, node_count, active_connections, last_heartbeat]
      properties:
        cluster_id: {type: string, description: the cluster's id}
        status: {$ref: "#/components/schemas/MonitorHealth", description: its health}
        health_score: {type: [number, "null"], description: "the share of 5 minutes in which connections were up, 0 to 1"}
        node_count: {type: integer, description: its members}
        active_connections: {type: integer, description: connections that are up}
        last_heartbeat: {type: [number, "null"], description: when it last sent something}

    MonitorNode:
      description: A member, or a cluster that is known only from paths.
      type: object
      required: [node_id, cluster_id, host, port, health_score, status, last_seen]
      properties:
        node_id: {type: string, description: its id}
        cluster_id: {type: string, description: the cluster's id}
        host: {type: string, description: its address}
        port: {type: integer, description: "our own port, else 0"}
        health_score: {type: [number, "null"], description: "the share of 5 minutes in which connections were up, 0 to 1"}
        status: {anyOf: [{$ref: "#/components/schemas/MonitorHealth"}, {type: "null"}], description: its health}
        last_seen: {type: [number, "null"], description: when it last sent something}

    MonitorCalls:
      description: Figures of operations.
      type: object
      required: [requests_per_second, average_latency_ms, p95_latency_ms, error_rate_percent]
      properties:
        requests_per_second: {type: number, description: the rate of operations}
        average_latency_ms: {type: [number, "null"], description: the mean duration}
        p95_latency_ms: {type: [number, "null"], description: its 95th percentile}
        error_rate_percent: {type: number, description: the share that failed}

    MonitorSystem:
      description: The operations of one system.
      type: object
      allOf: [{$ref: "#/components/schemas/MonitorCalls"}]
      required: [system_type, system_name, p99_latency_ms, active_connections, total_operations_last_hour, last_updated]
      properties:
        system_type: {type: string, description: the system}
        system_name: {type: string, description: this program's id}
        p99_latency_ms: {type: [number, "null"], description: the 99th percentile of durations}
        active_connections: {type: integer, description: connections that are up}
        total_operations_last_hour: {type: integer, description: operations in the last hour}
        last_updated: {type: [number, "null"], description: the time of the answer}

    MonitorSystemPage:
      description: The page of one system.
      type: object
      allOf: [{$ref: "#/components/schemas/MonitorPage"}]
      required: [system, metrics]
      properties:
        system: {type: string, description: its name}
        metrics: {anyOf: [{$ref: "#/components/schemas/MonitorSystem"}, {type: "null"}], description: null if the program lacks it}

    MonitorOverall:
      description: The health of all clusters together, counted as one system.
      type: object
      required: [health_score, status, systems_healthy, systems_degraded, systems_critical, systems_unavailable]
      properties:
        health_score: {type: [number, "null"], description: "the share of 5 minutes in which connections were up, 0 to 1"}
        status: {$ref: "#/components/schemas/MonitorHealth", description: its health}
        systems_healthy: {type: integer, description: "1 if healthy"}
        systems_degraded: {type: integer, description: "1 if degraded"}
        systems_critical: {type: integer, description: "1 if critical"}
        systems_unavailable: {type: integer, description: "1 if unavailable"}

    MonitorCollection:
      description: The making of the answer.
      type: object
      required: [collection_timestamp, collection_duration_ms]
      properties:
        collection_timestamp: {type: [number, "null"], description: its time}
        collection_duration_ms: {type: [number, "null"], description: its duration}

    MonitorCorrelation:
      description: Calls between clusters.
      type: object
      required: [total_cross_system_correlations, federation_success_rate_percent, cross_cluster_latency_p95_ms, federation_message_hops]
      properties:
        total_cross_system_correlations: {type: integer, description: "not measured: 0"}
        federation_success_rate_percent: {type: [number, "null"], description: the share that succeeded}
        cross_cluster_latency_p95_ms: {type: [number, "null"], description: the 95th percentile of durations}
        federation_message_hops: {type: array, items: {type: integer}, description: the length of each known path}

    MonitorMetrics:
      description: Calls between clusters, and health.
      type: object
      allOf: [{$ref: "#/components/schemas/MonitorPage"}]
      required: [collection_info, federation_metrics]
      properties:
        collection_info: {$ref: "#/components/schemas/MonitorCollection", description: the making of the answer}
        federation_metrics:
          description: the figures
          type: object
          required: [correlation_metrics, overall_health, federation_system]
          properties:
            correlation_metrics: {$ref: "#/components/schemas/MonitorCorrelation", description: calls between clusters}
            overall_health:
              description: the health of all clusters together, counted as one system
              $ref: "#/components/schemas/MonitorOverall"
            federation_system:
              description: the calls
              type: object
              allOf: [{$ref: "#/components/schemas/MonitorCalls"}]
              required: [active_connections]
              properties:
                active_connections: {type: integer, description: connections that are up}

    MonitorTransport:
      description: One connection.
      type: object
      required: [endpoint, overall_health_score, active_connections, total_connections, healthy_connections, degraded_connections,
        failed_connections, average_response_time_ms, total_operations, error_rate_percent, last_health_check]
      properties:
        endpoint: {type: string, description: its remote end}
        overall_health_score: {type: [number, "null"], description: "the share of 5 minutes in which connections were up, 0 to 1"}
        active_connections: {type: integer, description: connections that are up}
        total_connections: {type: integer, description: all connections}
        healthy_connections: {type: integer, description: "1 if healthy"}
        degraded_connections: {type: integer, description: "1 if degraded or critical"}
        failed_connections: {type: integer, description: "1 if unavailable"}
        average_response_time_ms: {type: [number, "null"], description: a link's round trip}
        total_operations: {type: integer, description: a link's calls}
        error_rate_percent: {type: number, description: the share that failed}
        last_health_check: {type: [number, "null"], description: when the remote end last sent something}

    MonitorRanking:
      description: The other clusters.
      type: object
      required: [cross_cluster_hops_average, bottleneck_clusters, top_performing_clusters]
      properties:
        cross_cluster_hops_average: {type: number, description: the mean length of paths}
        bottleneck_clusters: {type: array, items: {type: string}, description: those that are not healthy}
        top_performing_clusters: {type: array, items: {type: string}, description: those that are}

    MonitorTrend:
      description: How a figure has changed in the last hour.
      type: string
      enum: [insufficient_data, stable, degrading, improving, increasing, decreasing]

    MonitorPart:
      description: A part of discovery.
      type: object
      required: [enabled, generated_at]
      properties:
        enabled: {type: boolean, description: whether it is in use}
        generated_at: {type: [number, "null"], description: the time of the answer}

    MonitorAbsent:
      description: A part of MPREG that these programs lack.
      type: object
      required: [enabled]
      properties:
        enabled: {type: boolean, description: "false"}

    MonitorDestination:
      description: The end of a route.
      type: object
      required: [cluster_id]
      properties:
        cluster_id: {type: string, description: the cluster's id}

    MonitorRoute:
      description: A route to a cluster.
      type: object
      required: [destination, next_hop, advertiser, score, expired, filtered_reason, path, metrics, tiebreakers]
      properties:
        destination: {$ref: "#/components/schemas/MonitorDestination", description: the end of a route}
        next_hop: {type: string, description: the first cluster}
        advertiser: {type: string, description: who announced it}
        score: {type: integer, description: its rank; 0 is the best}
        expired: {type: boolean, description: whether it is stale}
        filtered_reason: {type: [string, "null"], description: "`avoid_clusters` if `avoid` excludes it"}
        path:
          description: its path
          type: object
          required: [hops]
          properties:
            hops: {type: array, items: {type: string}, description: the clusters passed}
        metrics:
          description: its figures
          type: object
          required: [hop_count, latency_ms, bandwidth_mbps, reliability_score, cost_score]
          properties:
            hop_count: {type: integer, description: its length}
            latency_ms: {type: [number, "null"], description: the round trip}
            bandwidth_mbps: {type: [number, "null"], description: "not measured: null"}
            reliability_score: {type: [number, "null"], description: the availability of its first hop}
            cost_score: {type: integer, description: its cost}
        tiebreakers:
          description: what decides its rank
          type: array
          items:
            type: object
            required: [name, value]
            properties:
              name: {type: string, description: the criterion}
              value: {type: integer, description: its value}

    MonitorAcknowledgement:
      description: The alert to acknowledge.
      type: object
      allOf: [{$ref: "#/components/schemas/Author"}]
      required: [alert_id]
      properties:
        alert_id: {type: string, description: its id}
