# node/openapi_test.go compares this file with the routes and the responses of running nodes.
openapi: 3.0.3
info:
  title: Atoll
  version: "1"
  license: {name: Apache-2.0}
  description: |
    The rooms API on a node's public port, and the admin API. Later releases may add fields.

    The public routes also exist below `/<tenant>`, where a name without a tenant means that tenant's room. A request has at most one credential. A
    bad one gets 401, and a room or recording in which the caller has no role gets 404. A body is a JSON object of at most 64 KiB. An origin that
    `--origins` does not allow gets 403 in plain text.

    The admin port has no authentication. Its errors are plain text, except for stored rooms.

    The manual has the details, in configure/rooms.md, configure/recordings.md and reference/admin-api.md. WHIP, WHEP and the viewers'
    channel for questions and votes are in use/broadcasts.md.
servers:
  - &public {url: "https://{domain}", description: public port, variables: {domain: {default: meet.example.org}}}
security: [{bearer: []}]
tags:
  - {name: stored rooms, description: "On the admin port too, where the caller is the operator and needs no credential."}
  - {name: session}
  - {name: owned recordings}
  - {name: admin}

paths:
  /api/v1/stored-rooms:
    servers: &both
      - *public
      - &adminPort {url: "http://localhost:9090", description: admin port}
    get:
      operationId: listStoredRooms
      tags: [stored rooms]
      summary: List the caller's rooms, the newest first
      description: A user gets own and co-hosted rooms, a host key its room, a guest none and the operator all. Only one filter may be given.
      security: &optional [{}, {bearer: []}]
      parameters:
        - $ref: "#/components/parameters/Limit"
        - $ref: "#/components/parameters/After"
        - {name: name, in: query, description: Only the room that holds this name., schema: {type: string, minLength: 1}}
        - {name: title, in: query, description: Only the rooms with this title. For the operator., schema: {type: string, minLength: 1}}
        - {name: owner, in: query, description: Only this owner's rooms. For the operator., schema: {type: string, minLength: 1}}
      responses:
        "200":
          description: A page.
          content:
            application/json:
              schema:
                type: object
                required: [rooms, may_create]
                properties:
                  rooms: {type: array, items: {$ref: "#/components/schemas/StoredRoom"}}
                  next: {$ref: "#/components/schemas/Next"}
                  may_create: {type: boolean, description: The operator's rules let the caller store a room with a generated name.}
                  partial: {type: boolean, description: Rooms may be missing or outdated. Only the operator gets such a list.}
        default: &refusal {$ref: "#/components/responses/Refusal"}
    post:
      operationId: createStoredRoom
      tags: [stored rooms]
      summary: Store a room
      description: Without a body it gets a generated name and a lobby. A user who calls becomes its owner.
      security: *optional
      requestBody: {$ref: "#/components/requestBodies/RoomEdit"}
      responses:
        "201":
          description: The new room.
          headers:
            ETag: {$ref: "#/components/headers/ETag"}
            Location: {required: true, schema: {type: string}}
          content: {application/json: {schema: {$ref: "#/components/schemas/StoredRoom"}}}
        default: *refusal

  /api/v1/stored-rooms/{id}:
    servers: *both
    parameters: [{$ref: "#/components/parameters/RoomID"}]
    get:
      operationId: getStoredRoom
      tags: [stored rooms]
      summary: Read a room
      responses:
        "200": {$ref: "#/components/responses/StoredRoom"}
        default: *refusal
    patch:
      operationId: changeStoredRoom
      tags: [stored rooms]
      summary: Change a room, as its owner
      description: Absent fields and controls stay as they are. A new name replaces the guest link.
      parameters: [{$ref: "#/components/parameters/IfMatch"}]
      requestBody: {$ref: "#/components/requestBodies/RoomEdit"}
      responses:
        "200": {$ref: "#/components/responses/StoredRoom"}
        default: *refusal
    delete:
      operationId: deleteStoredRoom
      tags: [stored rooms]
      summary: Delete a room, as its owner
      parameters: [{$ref: "#/components/parameters/IfMatch"}]
      responses:
        "204": {description: The room is deleted.}
        default: *refusal

  /api/v1/stored-rooms/{id}/revoke:
    servers: *both
    parameters: [{$ref: "#/components/parameters/RoomID"}]
    post:
      operationId: revokeKeys
      tags: [stored rooms]
      summary: Replace keys, as the owner
      description: >-
        The response has the new keys, also for a caller whose own host key is replaced. `all` replaces the room's seed,
        and so every key and the PIN. The guest link and the shared links to recordings stay.
      parameters: [{$ref: "#/components/parameters/IfMatch"}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [keys]
              additionalProperties: false
              properties:
                keys: {type: array, minItems: 1, items: {type: string, enum: [host, viewer, stream, all]}}
      responses:
        "200": {$ref: "#/components/responses/StoredRoom"}
        default: *refusal

  /api/v1/stored-rooms/{id}/invitation.ics:
    servers: *both
    parameters: [{$ref: "#/components/parameters/RoomID"}]
    get:
      operationId: getCalendarFile
      tags: [stored rooms]
      summary: Download an invitation with the guest link
      description: The same room and start give the same UID. A series ends when the room expires.
      parameters:
        - {name: start, in: query, required: true, description: Local time., schema: {type: string, pattern: '^\d{4}-\d\d-\d\dT\d\d:\d\d$'}, example: "2030-03-25T09:00"}
        - {name: zone, in: query, required: true, description: IANA time zone., schema: {type: string}, example: Europe/Berlin}
        - {name: minutes, in: query, schema: {type: integer, minimum: 1, maximum: 1440, default: 60}}
        - {name: weekly, in: query, schema: {type: boolean, default: false}}
        - {name: count, in: query, description: Meetings of a weekly series., schema: {type: integer, minimum: 1, maximum: 520}}
      responses:
        "200":
          description: An iCalendar file (RFC 5545).
          headers: {Content-Disposition: {required: true, schema: {type: string}}}
          content: {text/calendar: {}}
        default: *refusal

  /api/v1/invitation:
    get:
      operationId: getInvitation
      tags: [stored rooms]
      summary: Find out what a guest link leads to
      security: *optional
      parameters:
        - {name: room, in: query, required: true, description: "`name` or `tenant/name` as in the link, or the alias in a viewers' link.", schema: {type: string}}
      responses:
        "200":
          description: What a guest may know.
          content:
            application/json:
              schema:
                type: object
                required: [stored]
                properties:
                  stored: {type: boolean, description: Always false for a caller whom the login rules keep out.}
                  retired: {type: boolean, description: The link is no longer valid.}
                  alias: {type: string, description: Stands for the name in the viewers' link. Absent if the caller may not enter.}
                  title: {type: string, description: "Absent if there is none, or if the caller may not enter."}
                  access: {$ref: "#/components/schemas/Access"}
        default: *refusal

  /api/v1/session:
    get:
      operationId: getSession
      tags: [session]
      summary: Read the bearer's user
      security: *optional
      responses:
        "200":
          description: The user is null without a credential.
          content: {application/json: {schema: {type: object, required: [user], properties: {user: {$ref: "#/components/schemas/User"}}}}}
        default: *refusal
    post:
      operationId: logIn
      tags: [session]
      summary: Log in with a password
      security: []
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, required: [name, password], properties: {name: {type: string}, password: {type: string, format: password}}}
      responses:
        "200": &session
          description: A session token, which every node accepts for a day.
          content:
            application/json:
              schema: {type: object, required: [token, user], properties: {token: {type: string}, user: {$ref: "#/components/schemas/User"}}}
        default: *refusal
    delete:
      operationId: logOut
      tags: [session]
      summary: End the bearer's session at every node
      responses:
        "204": {description: The session has ended.}
        default: *refusal

  /api/v1/session/password:
    post:
      operationId: changePassword
      tags: [session]
      summary: Change the password of the bearer's account, which ends all its sessions
      description: Needs HTTPS. A wrong password and a login that is no account get 403.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [password, new_password]
              properties:
                password: {type: string, format: password}
                new_password: {type: string, format: password, minLength: 8}
      responses:
        "200": *session
        default: *refusal

  /api/v1/session/all:
    delete:
      operationId: logOutEverywhere
      tags: [session]
      summary: End all sessions, connections and earlier JWTs of the bearer's user
      responses:
        "204": {description: They have ended.}
        default: *refusal

  /api/v1/owned-recordings:
    get:
      operationId: listOwnedRecordings
      tags: [owned recordings]
      summary: List the caller's recordings, the newest first
      description: A user gets own ones and those of own and co-hosted rooms, a host key those of its room, and the operator all that have an owner.
      security: *optional
      parameters:
        - $ref: "#/components/parameters/Limit"
        - $ref: "#/components/parameters/After"
        - {name: room, in: query, description: Only those of the stored room with this ID., schema: {type: string, minLength: 1}}
      responses:
        "200":
          description: A page.
          content:
            application/json:
              schema:
                type: object
                required: [recordings]
                properties:
                  recordings: {type: array, items: {$ref: "#/components/schemas/OwnedRecording"}}
                  next: {$ref: "#/components/schemas/Next"}
        default: *refusal

  /api/v1/owned-recordings/{id}:
    parameters: [{$ref: "#/components/parameters/RecordingID"}]
    get:
      operationId: getOwnedRecording
      tags: [owned recordings]
      summary: Read a recording
      responses:
        "200": {$ref: "#/components/responses/OwnedRecording"}
        default: *refusal
    patch:
      operationId: changeOwnedRecording
      tags: [owned recordings]
      summary: Rename a recording or say whether its links need a login, as its owner
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                need_login: {type: boolean}
                title: {type: string, maxLength: 200, description: One line. Empty for the room's title.}
      responses:
        "200": {$ref: "#/components/responses/OwnedRecording"}
        default: *refusal
    delete:
      operationId: deleteOwnedRecording
      tags: [owned recordings]
      summary: Delete a recording, as its owner
      responses:
        "204": {description: The recording is deleted.}
        default: *refusal

  /api/v1/owned-recordings/{id}/links:
    parameters: [{$ref: "#/components/parameters/RecordingID"}]
    post:
      operationId: shareOwnedRecording
      tags: [owned recordings]
      summary: Make a link for sharing, as the owner
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                revoke_others: {type: boolean, default: false}
                lifetime_seconds: {type: integer, minimum: 1, description: At most `max_link_seconds`.}
      responses:
        "200": {$ref: "#/components/responses/RecordingLink"}
        default: *refusal

  /api/v1/recordings/{token}/session:
    post:
      operationId: unlockRecording
      tags: [owned recordings]
      summary: Open a link that needs a login, as a user
      parameters: [{name: token, in: path, required: true, description: The link's token., schema: {type: string}}]
      responses:
        "200":
          description: A short-lived token that opens the files without a login.
          content: {application/json: {schema: {type: object, required: [token], properties: {token: {type: string}}}}}
        default: *refusal

  /about/health:
    servers: *both
    get:
      operationId: getHealth
      tags: [admin]
      summary: Find out whether the node serves
      security: []
      responses:
        "200": &text {$ref: "#/components/responses/Text"}
        "503": &failure {$ref: "#/components/responses/Failure"}

  /about/ready:
    servers: &admin [*adminPort]
    get:
      operationId: getReadiness
      tags: [admin]
      summary: Find out whether the node serves and does not drain
      security: []
      responses: {"200": *text, "503": *failure}

  /about/live:
    servers: *admin
    get:
      operationId: getLiveness
      tags: [admin]
      summary: Find out whether the node runs, even if it serves nobody
      security: []
      responses: {"200": *text, "503": *failure}

  /metrics:
    servers: *admin
    get:
      operationId: getMetrics
      tags: [admin]
      summary: Read the Prometheus metrics
      security: []
      responses: {"200": *text, default: *failure}

  /colibri/stats:
    servers: *admin
    get:
      operationId: getColibriStats
      tags: [admin]
      summary: Read this node's counters under the Videobridge's names
      security: []
      responses:
        "200":
          description: The counters.
          content:
            application/json:
              schema:
                type: object
                required: [conferences, participants, largest_conference, endpoints_sending_audio, endpoints_sending_video, version]
                properties:
                  conferences: {type: integer}
                  participants: {type: integer}
                  largest_conference: {type: integer}
                  endpoints_sending_audio: {type: integer}
                  endpoints_sending_video: {type: integer}
                  version: {type: string}
        default: *failure

  /debug/pprof/{profile}:
    servers: *admin
    get:
      operationId: getProfile
      tags: [admin]
      summary: Read a profile of Go's net/http/pprof
      description: "`/debug/pprof/` lists them."
      security: []
      parameters:
        - {name: profile, in: path, required: true, schema: {type: string}, example: heap}
        - {name: seconds, in: query, schema: {type: integer}}
        - {name: debug, in: query, schema: {type: integer}}
      responses:
        "200": {description: The profile., content: {application/octet-stream: {}, text/plain: {}}}
        default: *failure

  /api/v1/cluster:
    servers: *admin
    get:
      operationId: getCluster
      tags: [admin]
      summary: Read the nodes, and this node's links
      security: []
      responses:
        "200":
          description: The cluster as this node sees it.
          content:
            application/json:
              schema:
                type: object
                required: [self, members, links, here]
                properties:
                  self: {type: string}
                  members: {type: array, items: {$ref: "#/components/schemas/Member"}}
                  links: {type: array, items: {$ref: "#/components/schemas/Link"}}
                  here:
                    type: object
                    required: [participants, without_media]
                    properties:
                      participants: {type: integer}
                      without_media: {type: integer}
                      secret_file: {type: string}
                      secret_error: {type: string}
                  settings_version: {type: string}
        default: *failure

  /api/v1/rooms:
    servers: *admin
    get:
      operationId: listLocalMeetings
      tags: [admin]
      summary: List the rooms that have a participant at this node, with their media paths
      security: []
      responses:
        "200":
          description: The rooms.
          content:
            application/json:
              schema: {type: object, required: [rooms], properties: {rooms: {type: array, items: {$ref: "#/components/schemas/LocalMeeting"}}}}
        default: *failure

  /api/v1/cluster/nodes:
    servers: *admin
    get:
      operationId: listNodes
      tags: [admin]
      summary: Read the load and the links of every node
      security: []
      responses:
        "200":
          description: The nodes that have not left, by name.
          content:
            application/json:
              schema:
                type: object
                required: [self, time, nodes]
                properties:
                  self: {type: string}
                  time: {type: string, format: date-time, description: When the nodes were asked. Readers share an answer for 2 s.}
                  nodes: {type: array, items: {$ref: "#/components/schemas/Node"}}
        default: *failure

  /api/v1/cluster/meeting:
    servers: *admin
    get:
      operationId: getMeeting
      tags: [admin]
      summary: Read a meeting's participants, and the routes of its streams
      security: []
      parameters: [{name: room, in: query, required: true, description: A name from the list of rooms., schema: {type: string, minLength: 1}}]
      responses:
        "200":
          description: The meeting. It has no participants if no node that answered has it.
          content: {application/json: {schema: {$ref: "#/components/schemas/RoutedMeeting"}}}
        default: *failure

  /api/v1/cluster/settings:
    servers: *admin
    get:
      operationId: compareSettings
      tags: [admin]
      summary: List the settings in which the nodes differ
      security: []
      responses:
        "200":
          description: The settings by key, without secrets.
          content:
            application/json:
              schema:
                type: object
                required: [settings, nodes]
                properties:
                  settings: {type: array, items: {$ref: "#/components/schemas/Difference"}}
                  nodes: {$ref: "#/components/schemas/NodeAnswers"}
        default: *failure

  /api/v1/cluster/doctor:
    servers: *admin
    get:
      operationId: runDoctorAtNode
      tags: [admin]
      summary: Run the diagnostics at any node, which takes up to 15 s
      security: []
      parameters: [{name: node, in: query, required: true, schema: {type: string}}]
      responses:
        "200": {$ref: "#/components/responses/Findings"}
        default: *failure

  /api/v1/cluster/rooms:
    servers: *admin
    get:
      operationId: listMeetings
      tags: [admin]
      summary: List the occupied rooms of all nodes, by name
      security: []
      parameters:
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 1000}}
        - $ref: "#/components/parameters/After"
      responses:
        "200":
          description: A page.
          content:
            application/json:
              schema:
                type: object
                required: [rooms, complete, nodes]
                properties:
                  rooms: {type: array, items: {$ref: "#/components/schemas/Meeting"}}
                  next: {$ref: "#/components/schemas/Next"}
                  complete: {type: boolean, description: Every node has answered and withholds nothing.}
                  nodes: {$ref: "#/components/schemas/NodeAnswers"}
        default: *failure

  /api/v1/cluster/rooms/end:
    servers: *admin
    post:
      operationId: endMeeting
      tags: [admin]
      summary: End a meeting
      description: The parameters may also be sent as a form.
      security: []
      parameters: [{$ref: "#/components/parameters/Meeting"}, {$ref: "#/components/parameters/Reason"}]
      responses:
        "200": {$ref: "#/components/responses/Removal"}
        default: *failure

  /api/v1/cluster/rooms/remove:
    servers: *admin
    post:
      operationId: removeParticipant
      tags: [admin]
      summary: Remove a participant
      description: The parameters may also be sent as a form.
      security: []
      parameters:
        - $ref: "#/components/parameters/Meeting"
        - {name: participant, in: query, required: true, description: The endpoint ID., schema: {type: string}, example: 7cccd052}
        - $ref: "#/components/parameters/Reason"
      responses:
        "200": {$ref: "#/components/responses/Removal"}
        default: *failure

  /api/v1/calls:
    servers: *admin
    get:
      operationId: searchCalls
      tags: [admin]
      summary: Search the kept calls of all nodes
      security: []
      parameters:
        - $ref: "#/components/parameters/SearchRoom"
        - $ref: "#/components/parameters/SearchAt"
        - $ref: "#/components/parameters/SearchFrom"
        - $ref: "#/components/parameters/SearchTo"
        - $ref: "#/components/parameters/SearchBefore"
        - $ref: "#/components/parameters/SearchLimit"
        - {name: id, in: query, description: "At least the first four digits of a call's ID, in any case and grouping.", schema: {type: string, minLength: 4}}
        - {name: user, in: query, description: "A part of a user's ID in any case, or a participant's ID.", schema: {type: string, minLength: 1}}
      responses:
        "200": {$ref: "#/components/responses/Calls"}
        default: *failure

  /api/v1/calls/{id}:
    servers: *admin
    get:
      operationId: getCall
      tags: [admin]
      summary: Get a call with its series
      description: The route also takes the other parameters of a search. The list is empty if no node that answers has the call.
      security: []
      parameters: [{name: id, in: path, required: true, description: As in a search., schema: {type: string, minLength: 4}, example: 1a2b-3c4d-5e6f}]
      responses:
        "200": {$ref: "#/components/responses/Calls"}
        default: *failure

  /api/v1/settings:
    servers: *admin
    get:
      operationId: getSettings
      tags: [admin]
      summary: Read the cluster's settings, without secrets
      security: []
      parameters:
        - {name: version, in: query, description: An earlier version., schema: {type: string}}
        - {name: paths, in: query, description: The settings as a file for a rollback needs them., schema: {type: boolean}}
      responses:
        "200":
          description: One version.
          content:
            application/json:
              schema:
                type: object
                required: [version, settings]
                properties:
                  version: {type: string}
                  settings: {type: object, additionalProperties: true, description: As in a settings file.}
                  local: {type: object, additionalProperties: true, description: This node's overrides.}
                  nodes: {type: object, additionalProperties: {$ref: "#/components/schemas/Departure"}}
        default: *failure

  /api/v1/settings/history:
    servers: *admin
    get:
      operationId: listSettingsVersions
      tags: [admin]
      summary: List the versions, the one in force first
      security: []
      responses:
        "200":
          description: The versions.
          content:
            application/json:
              schema:
                type: object
                required: [versions]
                properties:
                  versions:
                    type: array
                    items:
                      type: object
                      required: [version, time, node, cause, changes]
                      properties:
                        version: {type: string}
                        time: {type: string, format: date-time}
                        node: {type: string}
                        cause: {type: string}
                        changes: {type: object, additionalProperties: {type: string}}
        default: *failure

  /api/v1/settings/diff:
    servers: *admin
    post:
      operationId: diffSettings
      tags: [admin]
      summary: Find out what settings would change
      security: []
      parameters: [{$ref: "#/components/parameters/IfVersion"}]
      requestBody: {$ref: "#/components/requestBodies/Settings"}
      responses:
        "200": {$ref: "#/components/responses/SettingsResult"}
        default: *failure

  /api/v1/settings/apply:
    servers: *admin
    post:
      operationId: applySettings
      tags: [admin]
      summary: Publish settings to the cluster
      security: []
      parameters: [{$ref: "#/components/parameters/IfVersion"}]
      requestBody: {$ref: "#/components/requestBodies/Settings"}
      responses:
        "200": {$ref: "#/components/responses/SettingsResult"}
        default: *failure

  /api/v1/settings/rollback:
    servers: *admin
    post:
      operationId: rollBackSettings
      tags: [admin]
      summary: Publish the values of an earlier version
      security: []
      parameters:
        - {name: version, in: query, description: By default the previous one., schema: {type: string}}
        - $ref: "#/components/parameters/IfVersion"
      responses:
        "200": {$ref: "#/components/responses/SettingsResult"}
        default: *failure

  /api/v1/recordings:
    servers: *admin
    get:
      operationId: listRecordings
      tags: [admin]
      summary: List the recordings of all nodes, the newest first
      security: []
      parameters: [{name: room, in: query, description: "`name`, `tenant/name` or a JID.", schema: {type: string, minLength: 1}}]
      responses:
        "200":
          description: The recordings.
          content:
            application/json:
              schema:
                type: object
                required: [recordings, complete, withheld, unreachable]
                properties:
                  recordings: {type: array, items: {$ref: "#/components/schemas/Recording"}}
                  complete: {type: boolean}
                  withheld: {type: integer, description: Recordings that are bound to other regions.}
                  unreadable: {type: integer, description: "Recordings with a file that cannot be read, if there are any."}
                  unreachable: {$ref: "#/components/schemas/Strings"}
        default: *failure

  /api/v1/recordings/{id}:
    servers: *admin
    delete:
      operationId: deleteRecording
      tags: [admin]
      summary: Delete a recording at every node
      security: []
      parameters: [{$ref: "#/components/parameters/RecordingID"}]
      responses:
        "200":
          description: Unreachable nodes delete their copies when they return.
          content:
            application/json:
              schema: {type: object, required: [id, unreachable], properties: {id: {type: string}, unreachable: {$ref: "#/components/schemas/Strings"}}}
        default: *failure

  /api/v1/recordings/{id}/link:
    servers: *admin
    post:
      operationId: linkRecording
      tags: [admin]
      summary: Make a link to a recording
      security: []
      parameters:
        - {$ref: "#/components/parameters/RecordingID"}
        - {name: lifetime_seconds, in: query, schema: {type: integer, minimum: 1}}
      responses:
        "200": {$ref: "#/components/responses/RecordingLink"}
        default: *failure

  /api/v1/recordings/{id}/{file}:
    servers: *admin
    get:
      operationId: getRecordingFile
      tags: [admin]
      summary: Download a file of a recording
      description: The public port has the same files, with a link's token in place of the ID.
      security: []
      parameters:
        - $ref: "#/components/parameters/RecordingID"
        - {name: file, in: path, required: true, schema: {type: string, enum: [info.json, video.webm, video.mp4, speakers.vtt, captions.vtt, timeline.jsonl]}}
        - {name: copy, in: query, schema: {type: string}, description: One of the recording's copies.}
        - {name: layout, in: query, description: What video.mp4 shows., schema: {type: string, enum: [speaker, grid], default: speaker}}
      responses:
        "200": &file
          description: The file, or the range that was asked for.
          content: {application/json: {}, video/webm: {}, video/mp4: {}, text/vtt: {}, application/jsonl: {}}
        "206": *file
        "202": {description: "The MP4, or a WebM with an encoder's video, is being made.", headers: {Retry-After: {schema: {type: integer}}}}
        default: *failure

  /api/v1/audit:
    servers: *admin
    get:
      operationId: searchAudit
      tags: [admin]
      summary: Search the audit trail of all nodes
      security: []
      parameters:
        - $ref: "#/components/parameters/SearchRoom"
        - $ref: "#/components/parameters/SearchAt"
        - $ref: "#/components/parameters/SearchFrom"
        - $ref: "#/components/parameters/SearchTo"
        - $ref: "#/components/parameters/SearchBefore"
        - $ref: "#/components/parameters/SearchLimit"
        - {name: actor, in: query, description: "A label such as `account:ann`, a name, a kind, an address, or the beginning of a session's ID.", schema: {type: string, minLength: 1}}
        - {name: target, in: query, description: Like `actor`., schema: {type: string, minLength: 1}}
        - {name: action, in: query, description: "Such as `participant.kick`, or its first word.", schema: {type: string, minLength: 1}}
        - {name: outcome, in: query, schema: {type: string, enum: [ok, refused, failed]}}
      responses:
        "200":
          description: The entries, the newest first.
          content:
            application/json:
              schema:
                type: object
                required: [entries, complete, nodes]
                properties:
                  titles: &titles {type: object, additionalProperties: {type: string}, description: "Of the stored rooms, by JID."}
                  entries:
                    type: array
                    items:
                      type: object
                      required: [time, node, actor, action, outcome]
                      properties:
                        time: {type: string, format: date-time}
                        node: {type: string}
                        actor: &party
                          type: object
                          required: [kind]
                          properties:
                            kind: {type: string, description: "Such as `user`, `guest`, `operator`, `file`, `system` or `recording`."}
                            id: {type: string}
                            method: {type: string, description: By which it was authenticated.}
                            session: {type: string}
                            address: {type: string}
                            display_name: {type: string, description: "The participant's own choice, which proves nothing."}
                        action: {type: string}
                        target: *party
                        room: {type: string}
                        outcome: {type: string, enum: [ok, refused, failed]}
                        detail: {type: string}
                  next: {$ref: "#/components/schemas/SearchNext"}
                  complete: {$ref: "#/components/schemas/SearchComplete"}
                  nodes: {$ref: "#/components/schemas/SearchNodes"}
        default: *failure

  /api/v1/backup:
    servers: *admin
    get:
      operationId: getBackup
      tags: [admin]
      summary: Download the encrypted state for atoll backup
      security: []
      parameters:
        - {name: stream, in: query, description: "If present, the state comes in chunks and is never in memory.", schema: {type: string}}
      responses:
        "200":
          description: The state, under a key that derives from the cluster secret.
          headers: {Atoll-Secret-File: {description: The percent-encoded path of the node's secret., schema: {type: string}}}
          content: {application/octet-stream: {}, application/vnd.atoll.backup-stream: {}}
        default: *failure

  /api/v1/doctor:
    servers: *admin
    get:
      operationId: runDoctor
      tags: [admin]
      summary: Run the diagnostics, which takes up to 10 s
      security: []
      responses:
        "200": {$ref: "#/components/responses/Findings"}
        default: *failure

  /api/v1/accept/clock:
    servers: *admin
    post:
      operationId: acceptClock
      tags: [admin]
      summary: Confirm the node's clock, so that deletion by age goes on
      security: []
      responses:
        "200":
          description: Whether the clock was in doubt.
          content:
            application/json:
              schema: {type: object, required: [accepted], properties: {accepted: {type: boolean}}}
        default: *failure

  /api/v1/accept/data-loss:
    servers: *admin
    post:
      operationId: acceptDataLoss
      tags: [admin]
      summary: Serve with what is left of a damaged table
      security: []
      responses:
        "200":
          description: Whether the table was incomplete, and the losses that are known.
          content:
            application/json:
              schema: {type: object, required: [accepted], properties: {accepted: {type: boolean}, lost: {type: string}}}
        default: *failure

  /api/v1/users/remove:
    servers: *admin
    post:
      operationId: removeUser
      tags: [admin]
      summary: End a person's access, and pass on the rooms and recordings
      security: []
      requestBody: &personRequest
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [person]
              properties:
                person: {type: string, description: "A user name, an email address or a key."}
                successor: {type: string, description: Likewise. Only for a removal.}
      responses: &personReport
        "200":
          description: What was done. People are named by their keys.
          content:
            application/json:
              schema:
                type: object
                required: [person]
                properties:
                  person: {type: string}
                  successor: {type: string}
                  rooms:
                    type: array
                    description: Now the successor's, or else the operator's.
                    items: {type: object, properties: {id: {type: string}, name: {type: string}, title: {type: string}}}
                  recordings: {type: integer, description: "Passed to the successor, besides those of the rooms."}
                  warnings: {type: array, items: {type: string}}
        default: *failure

  /api/v1/users/logout:
    servers: *admin
    post:
      operationId: logOutUser
      tags: [admin]
      summary: End a person's sessions and connections
      security: []
      requestBody: *personRequest
      responses: *personReport

  /api/v1/users/readmit:
    servers: *admin
    post:
      operationId: readmitUser
      tags: [admin]
      summary: Let a removed key log in again, as a new person
      security: []
      requestBody: *personRequest
      responses: *personReport

  /api/v1/accept/cluster:
    servers: *admin
    post:
      operationId: acceptCluster
      tags: [admin]
      summary: Set the node's data aside, and join the cluster of a node that it refuses
      security: []
      parameters: [{name: node, in: query, required: true, schema: {type: string}}]
      responses:
        "200":
          description: The node restarts.
          content:
            application/json:
              schema: {type: object, required: [accepted], properties: {accepted: {type: boolean}}}
        default: *failure

  /api/v1/accept/separation:
    servers: *admin
    post:
      operationId: acceptSeparation
      tags: [admin]
      summary: Go on without the members that are absent
      security: []
      responses:
        "200":
          description: Whether there were any.
          content:
            application/json:
              schema: {type: object, required: [accepted], properties: {accepted: {type: boolean}}}
        default: *failure

  /api/v1/drain:
    servers: *admin
    post:
      operationId: drain
      tags: [admin]
      summary: Move all participants away, and stop the node
      security: []
      parameters: [{name: deadline, in: query, description: A Go duration., schema: {type: string, default: 60s}}]
      responses:
        "200":
          description: What has become of the participants.
          content:
            application/json:
              schema:
                type: object
                required: [moved, invited, without, left, seconds]
                properties: {moved: {type: integer}, invited: {type: integer}, without: {type: integer}, left: {type: integer}, seconds: {type: number}}
        default: *failure

components:
  securitySchemes:
    bearer:
      type: http
      scheme: bearer
      description: An API key of the operator, a user's session token or JWT, or a room's host key.

  parameters:
    RoomID: {name: id, in: path, required: true, schema: {type: string}, example: 006b34056b3fa94c01be27d1}
    RecordingID: {name: id, in: path, required: true, schema: {type: string}, example: 20260304T100000Z-3fa94c01be27}
    Limit: {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 200, default: 50}}
    After: {name: after, in: query, description: "`next` of the previous page.", schema: {type: string}}
    SearchRoom: {name: room, in: query, description: "`name`, `tenant/name`, a link or a JID.", schema: {type: string, minLength: 1}}
    SearchAt: {name: at, in: query, description: "From five minutes before to five minutes after. Not with `from` or `to`.", schema: {type: string, format: date-time}}
    SearchFrom: {name: from, in: query, schema: {type: string, format: date-time}}
    SearchTo: {name: to, in: query, schema: {type: string, format: date-time}}
    SearchBefore: {name: before, in: query, description: "`next` of the previous page.", schema: {type: string, minLength: 1}}
    SearchLimit: {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
    IfMatch: {name: If-Match, in: header, description: "The room's ETag. If the room has changed, the code is `changed`.", schema: {type: string}}
    IfVersion: {name: if_version, in: query, description: The status is 409 unless this version is in force., schema: {type: string, minLength: 1}}
    Meeting: {name: room, in: query, required: true, description: "`name`, `tenant/name` or a JID.", schema: {type: string}}
    Reason: {name: reason, in: query, description: One line for the clients., schema: {type: string, maxLength: 1024}}

  headers:
    ETag: {required: true, description: "Changes with the settings and the keys, not with a meeting.", schema: {type: string}}

  requestBodies:
    RoomEdit:
      content:
        application/json:
          schema:
            type: object
            additionalProperties: false
            properties:
              name: {type: string, description: "`name` or `tenant/name`, each of at most 100 characters. An empty name is generated."}
              title: {type: string, maxLength: 200}
              owner: {type: string, description: "For the operator: a user's key, or a known user's name. Replacing an owner replaces all keys."}
              co_hosts:
                type: array
                maxItems: 50
                items: {type: string}
                description: User names, addresses, `Name <address>` or keys. Removing somebody replaces the viewer and stream keys.
              access: {$ref: "#/components/schemas/Access"}
              controls: {$ref: "#/components/schemas/Controls"}
              recordings_need_login: {type: boolean}
              expires: {type: string, format: date-time, nullable: true}
              ticket: {type: string, description: "A moderator's room ticket, to take the name of that moderator's running meeting."}
    Settings:
      required: true
      content:
        application/yaml: {}
        application/json:
          schema:
            type: object
            additionalProperties: false
            properties:
              name: {type: string, description: "Of the settings file, for errors."}
              settings: {type: string, description: The text of a settings file.}
              files: {type: object, description: "The files that it names, by path.", additionalProperties: {type: string, format: byte}}
              unset: {$ref: "#/components/schemas/Strings"}
              if_version: {type: string}

  responses:
    Calls:
      description: The calls that touch the period, the latest start first.
      content:
        application/json:
          schema:
            type: object
            required: [calls, complete, nodes]
            properties:
              titles: *titles
              calls: {type: array, items: {$ref: "#/components/schemas/Call"}}
              next: {$ref: "#/components/schemas/SearchNext"}
              complete: {$ref: "#/components/schemas/SearchComplete"}
              nodes: {$ref: "#/components/schemas/SearchNodes"}
    Refusal:
      description: |
        | status | code |
        |---|---|
        | 400, 405 | `invalid` |
        | 401 | `unauthorized` |
        | 403 | `forbidden`, `quota`, `insecure` |
        | 404 | `not_found` |
        | 409 | `name_taken`, `name_in_use`, `outdated_nodes` |
        | 412 | `changed` |
        | 413 | `too_large` |
        | 429 | `rate_limited` |
        | 503 | `unavailable`; `unconfirmed` if the change is in effect but not saved, with a changed room in `changed` |
        | 507 | `full` |
      headers: {Retry-After: {description: "Seconds, with `rate_limited`.", schema: {type: integer}}}
      content:
        application/json:
          schema:
            type: object
            required: [error]
            properties:
              changed: {$ref: "#/components/schemas/StoredRoom"}
              error:
                type: object
                required: [code, message]
                properties:
                  code:
                    type: string
                    enum: [invalid, unauthorized, forbidden, quota, insecure, not_found, name_taken, name_in_use, outdated_nodes, changed, too_large,
                      rate_limited, unavailable, unconfirmed, full]
                  message: {type: string, description: For people. Its wording may change.}
                  cause:
                    type: object
                    description: The error code of error-codes.md and its parameter, where users meet the error.
                    required: [code]
                    properties: {code: {type: string}}
                    additionalProperties: {type: string}
    Failure: {description: The reason., content: {text/plain: {}}}
    Text: {description: Text., content: {text/plain: {}}}
    Findings:
      description: The findings, also if checks fail.
      content:
        application/json:
          schema:
            type: object
            required: [status, checks]
            properties:
              status: {$ref: "#/components/schemas/CheckStatus"}
              checks:
                type: array
                items:
                  type: object
                  required: [area, status, text]
                  properties:
                    area: {type: string}
                    status: {$ref: "#/components/schemas/CheckStatus"}
                    text: {type: string}
                    do: {type: string, description: The remedy.}
    StoredRoom:
      description: The room.
      headers: {ETag: {$ref: "#/components/headers/ETag"}}
      content: {application/json: {schema: {$ref: "#/components/schemas/StoredRoom"}}}
    OwnedRecording:
      description: The recording.
      content: {application/json: {schema: {$ref: "#/components/schemas/OwnedRecording"}}}
    RecordingLink:
      description: A new link.
      content:
        application/json:
          schema:
            type: object
            required: [url, token, expires]
            properties:
              url: {type: string, description: Of the player.}
              token: {type: string}
              expires: {type: string, format: date-time}
    Removal:
      description: How many participants were removed.
      content: {application/json: {schema: {type: object, required: [room, removed], properties: {room: {type: string}, removed: {type: integer}}}}}
    SettingsResult:
      description: The changes. An empty value is the default.
      content:
        application/json:
          schema:
            type: object
            required: [version, changes]
            properties:
              version: {type: string}
              changes:
                type: array
                items: {type: object, required: [key, from, to], properties: {key: {type: string}, from: {type: string}, to: {type: string}}}
              ignored: {$ref: "#/components/schemas/Strings"}
              kept: {$ref: "#/components/schemas/Strings"}

  schemas:
    Strings: {type: array, items: {type: string}}
    Next: {type: string, description: Present if more may follow. Pass it as `after`.}
    Role: {type: string, enum: [owner, co_host], description: The caller's.}
    Access: {type: string, enum: [open, lobby, login], description: Who may enter once a host is in.}
    CheckStatus: {type: string, enum: [ok, warn, fail]}

    SearchNext: {type: string, description: Present if older records follow. Pass it as `before`.}
    SearchComplete: {type: boolean, description: Every node has the status `ok` and withholds nothing.}
    SearchNodes:
      type: array
      items:
        type: object
        required: [name, status]
        properties:
          name: {type: string}
          status: {type: string, enum: [ok, "off", partial, failed, unsupported, dead, left, apart]}
          oldest: {type: string, format: date-time, description: The node has no record that ended earlier.}
          evicted: {type: string, format: date-time, description: The size limit has deleted records up to this time.}
          withheld: {type: boolean, description: It has records of rooms that are bound to other regions.}

    Call:
      type: object
      description: The summary of a session. Loss is a share from 0 to 1, and what was not measured is absent.
      required: [version, id, room, participant, start, end, reason]
      properties:
        version: {type: integer}
        id: {type: string, description: "`session` of the webhooks."}
        room: {type: string}
        meeting: {type: string}
        participant: {type: string}
        kind: {type: string, description: "`encoder`, `caller` or `chat`; absent for a client with media."}
        user: {type: string, description: Absent for a guest.}
        start: {type: string, format: date-time}
        end: {type: string, format: date-time}
        reason: {type: string, description: As in the webhook `participant.left`.}
        partial: {type: boolean, description: The figures leave out a part of the session.}
        nodes:
          type: array
          nullable: true
          items: {type: object, properties: {node: {type: string}, from: {type: string, format: date-time}, cause: {type: string}}}
        handovers: {type: integer}
        transport:
          type: object
          properties: {protocol: {type: string}, turn_seconds: {type: number}, connections: {type: integer}, failures: {type: integer}}
        media_seconds: {type: number}
        silent_seconds: {type: number}
        rtt_ms: {$ref: "#/components/schemas/Measure"}
        uplink: {$ref: "#/components/schemas/Direction"}
        downlink: {$ref: "#/components/schemas/Direction"}
        lowest_estimate_kbps: {$ref: "#/components/schemas/Extreme"}
        paused_seconds: {$ref: "#/components/schemas/Causes"}
        reduced_seconds: {$ref: "#/components/schemas/Causes"}
        link:
          type: object
          description: The links between nodes that carried what the session received.
          properties:
            from: {type: string}
            to: {type: string}
            seconds: {type: number}
            loss: {$ref: "#/components/schemas/Measure"}
            lossy_seconds: {type: number}
        senders:
          type: object
          description: The uplinks of other participants at the same node.
          properties: {loss: {$ref: "#/components/schemas/Measure"}, lossy_seconds: {type: number}}
        overload: {type: object, properties: {node: {type: string}, seconds: {type: number}, shedding_seconds: {type: number}}}
        client:
          type: object
          description: What the client has reported, unverified.
          properties:
            seconds: {type: number}
            cpu_limited_seconds: {type: number}
            bandwidth_limited_seconds: {type: number}
            stalled_seconds: {type: number}
            frozen_seconds: {type: number}
            concealed_seconds: {type: number}
            frames: {type: number}
            dropped_frames: {type: number}
            dropping_seconds: {type: number}
            quality: {$ref: "#/components/schemas/Measure"}
            uplink_loss: {$ref: "#/components/schemas/Measure"}
            downlink_loss: {$ref: "#/components/schemas/Measure"}
        series:
          type: object
          description: Lists of equal length, with one point for each step from `start` on.
          properties:
            start: {type: string, format: date-time}
            step_seconds: {type: number}
            rtt_ms: &points {type: array, maxItems: 60, items: {type: number}}
            uplink_loss: *points
            downlink_loss: *points
            link_loss: *points
            uplink_kbps: *points
            downlink_kbps: *points
            estimate_kbps: *points
            paused: *points
        verdict: {type: object, properties: {cause: {type: string}, text: {type: string}}}
    Extreme: {type: object, description: "The value of one interval, and its end.", properties: {value: {type: number}, at: {type: string, format: date-time}}}
    Measure: {type: object, properties: {mean: {type: number}, worst: {$ref: "#/components/schemas/Extreme"}}}
    Causes: {type: object, description: Seconds by what held video back., properties: {downlink: {type: number}, link: {type: number}, overload: {type: number}}}
    Direction:
      type: object
      properties:
        packets: {type: integer}
        lost: {type: integer}
        loss: {$ref: "#/components/schemas/Measure"}
        lossy_seconds: {type: number}
        kbps: {$ref: "#/components/schemas/Measure"}

    Controls:
      type: object
      description: The host controls that a meeting starts with.
      properties:
        start_audio_muted: {type: boolean}
        start_video_muted: {type: boolean}
        moderate_audio: {type: boolean}
        moderate_video: {type: boolean}
        moderate_screen: {type: boolean}
        restrict_chat: {type: boolean}
        restrict_private_chat: {type: boolean}
        restrict_polls: {type: boolean}

    StoredRoom:
      type: object
      required: [id, name, title, owner, co_hosts, access, controls, recordings_need_login, expires, created, last_used, state, role, links, keys]
      properties:
        id: {type: string, pattern: "^[0-9a-f]{24}$"}
        name: {type: string, description: "`name` or `tenant/name`, not percent-encoded.", example: maths-7b}
        title: {type: string}
        owner: {type: string, description: "A user's key. If it is empty, the host key is the ownership.", example: "account:ann"}
        co_hosts: {type: array, items: {type: string}, description: "User names and email addresses in lower case, or keys."}
        co_host_details:
          type: array
          description: Whom each of `co_hosts` means. On a site with a login, it is empty except for users and the operator.
          items:
            type: object
            required: [handle]
            properties:
              handle: {type: string}
              key: {type: string, example: "account:bob"}
              name: {type: string}
              doubt: {type: string, enum: [unknown, namesake, ambiguous, nobody, denied]}
              others: {type: array, items: {type: string}, description: What to write for somebody else.}
        access: {$ref: "#/components/schemas/Access"}
        controls: {$ref: "#/components/schemas/Controls"}
        recordings_need_login: {type: boolean}
        expires: {type: string, format: date-time, nullable: true}
        created: {type: string, format: date-time}
        last_used: {type: string, format: date, nullable: true}
        state: {type: string, enum: [active, displaced, expired], description: A displaced room has lost its name to another in a partition.}
        role: {$ref: "#/components/schemas/Role"}
        warning: {type: string, description: "What is wrong with the owner or the co-hosts, in English."}
        ownerless:
          type: string
          enum: [left, suspended, denied, guest, never]
          description: Why the room has no owner in good standing. Only for the operator.
        links:
          type: object
          description: Empty while another room holds the name.
          properties:
            guest: {type: string}
            host: {type: string, description: For owners.}
            viewer: {type: string}
            whip: {type: string}
        keys:
          type: object
          required: [viewer, stream]
          properties:
            host: {type: string, description: For owners.}
            viewer: {type: string}
            stream: {type: string, description: The bearer token of WHIP.}
        dial_in:
          type: object
          description: Present if the cluster has telephone numbers, while the room holds its name.
          required: [pin, numbers]
          properties:
            pin: {type: string, description: "Callers end it with `#`.", example: "1690806903"}
            numbers:
              type: array
              items:
                type: object
                required: [country, number, dial]
                properties:
                  country: {type: string, description: ISO 3166-1 alpha-2., example: DE}
                  number: {type: string, example: "+49 30 1234567"}
                  dial: {type: string, description: "The number, a pause and the PIN, which a mobile phone dials in one go.", example: "+49301234567,,1690806903#"}

    User:
      type: object
      nullable: true
      required: [name, handle]
      properties:
        name: {type: string}
        handle: {type: string, description: What others type to make the user a co-host.}

    OwnedRecording:
      type: object
      required: [id, room_id, room, title, state, started, seconds, bytes, need_login, role, token, url, required, may_delete, link_seconds, max_link_seconds]
      properties:
        id: {type: string}
        room_id: {type: string, description: "Empty outside a stored room, and after that is deleted."}
        room: {type: string}
        title: {type: string}
        state: {type: string, enum: [recording, storing, ready, deleting, unavailable]}
        started: {type: string, format: date-time}
        seconds: {type: number}
        bytes: {type: integer, format: int64}
        need_login: {type: boolean}
        role: {$ref: "#/components/schemas/Role"}
        token: {type: string, description: "A short-lived link token for the caller itself, which needs no login."}
        url: {type: string, description: The player with that token.}
        required: {type: boolean, description: "`record-required` applies, so only the operator can delete it."}
        may_delete: {type: boolean, description: Whether the caller may.}
        link_seconds: {type: integer, description: The default lifetime of a link.}
        max_link_seconds: {type: integer}

    Recording:
      type: object
      required: [id, room, state, started, seconds, bytes, node]
      properties:
        id: {type: string}
        room: {type: string, description: A bare JID.}
        state: {type: string, enum: [recording, storing, ready, deleting]}
        title: {type: string, description: "Its own, or its stored room's."}
        foreign: {type: string, description: The origin of a recording that another cluster has made.}
        started: {type: string, format: date-time}
        seconds: {type: number}
        bytes: {type: integer, format: int64}
        node: {type: string}
        copies:
          type: array
          description: Only if several are kept, each with something that the others missed.
          items:
            type: object
            required: [copy, seconds, bytes]
            properties: {copy: {type: string}, seconds: {type: number}, bytes: {type: integer, format: int64}}

    Member:
      type: object
      required: [name, region, state, address, self, version, drain]
      properties:
        name: {type: string}
        region: {type: string}
        state: {type: string, enum: [alive, dead, left, apart]}
        address: {type: string}
        self: {type: boolean}
        version: {type: string}
        drain: {type: boolean}
        secrets: {$ref: "#/components/schemas/Strings"}
        settings: {$ref: "#/components/schemas/Departure"}

    NodeStatus: {type: string, enum: [ok, partial, failed, unsupported, dead, apart]}

    NodeAnswers:
      type: array
      items:
        type: object
        required: [name, status, withheld]
        properties:
          name: {type: string}
          status: {$ref: "#/components/schemas/NodeStatus"}
          withheld: {type: integer, description: "In the list of rooms, those of the node that are bound to other regions."}

    Node:
      type: object
      required: [member, load, status]
      properties:
        member: {$ref: "#/components/schemas/Member"}
        load: {type: number, minimum: 0, maximum: 1, description: 1 only while the node sheds video.}
        started: {type: string, format: date-time}
        status: {$ref: "#/components/schemas/NodeStatus"}
        report:
          type: object
          description: Present if the status is ok.
          required: [rooms, participants, without_media, links]
          properties:
            rooms: {type: integer}
            participants: {type: integer}
            without_media: {type: integer}
            settings_version: {type: string}
            links: {type: array, items: {$ref: "#/components/schemas/Link"}}

    RoutedMeeting:
      type: object
      required: [name, sequencer, participants, streams, nodes]
      properties:
        name: {type: string}
        sequencer: {type: string}
        title: {type: string, description: Of the stored room.}
        encrypted: {type: boolean}
        participants:
          type: array
          items:
            type: object
            required: [id, name, node, moderator]
            properties:
              id: {type: string}
              name: {type: string, description: The display name.}
              node: {type: string}
              moderator: {type: boolean}
              state: {type: string, enum: [media, signalling, suspended], description: Absent if its node did not answer.}
        streams:
          type: array
          items:
            type: object
            required: [name, kind, node, routes]
            properties:
              name: {type: string}
              kind: {type: string, enum: [audio, video]}
              video_type: {type: string}
              node: {type: string}
              routes:
                type: array
                items:
                  type: object
                  required: [path, height, layers]
                  properties:
                    path: {$ref: "#/components/schemas/Strings"}
                    height: {type: integer}
                    layers: {type: array, items: {type: integer}}
        nodes: {$ref: "#/components/schemas/NodeAnswers"}

    Difference:
      type: object
      required: [key, scope, variants]
      properties:
        key: {type: string}
        scope: {type: string, enum: [node, cluster, access]}
        variants:
          type: array
          items:
            type: object
            required: [value, nodes]
            properties:
              value: {type: string, description: Empty for the default.}
              own: {type: boolean, description: It overrides or restricts the cluster's value.}
              nodes: {$ref: "#/components/schemas/Strings"}

    Departure:
      type: object
      description: How a node departs from the cluster's settings.
      properties:
        access: {$ref: "#/components/schemas/Strings"}
        overrides: {$ref: "#/components/schemas/Strings"}
        problem: {type: string}
        waiting: {type: string}
        seeds_answer: {type: boolean}
        rank: {type: integer}

    Link:
      type: object
      required: [to, up, control, media, rtt_ms, loss, outages, sent_packets, sent_bytes, received_packets, received_bytes, dropped]
      properties:
        to: {type: string}
        up: {type: boolean}
        control: {type: boolean}
        media: {type: boolean}
        rtt_ms: {type: number}
        loss: {type: number}
        outages: &counter {type: integer, format: int64}
        sent_packets: *counter
        sent_bytes: *counter
        received_packets: *counter
        received_bytes: *counter
        dropped:
          type: object
          required: [audio, speaker, video, discardable]
          properties: {audio: *counter, speaker: *counter, video: *counter, discardable: *counter}
        carrier:
          type: object
          required: [estimate_bps, loss_before_repair, loss_after_repair, shed_layers, shed_sources, shed_bps]
          properties:
            estimate_bps: *counter
            loss_before_repair: {type: number}
            loss_after_repair: {type: number}
            shed_layers: {type: integer}
            shed_sources: {type: integer}
            shed_bps: *counter

    Meeting:
      type: object
      required: [name, participants]
      properties:
        name: {type: string, description: A bare JID.}
        title: {type: string, description: Of the stored room.}
        encrypted: {type: boolean}
        participants:
          type: array
          items: {type: object, required: [id, node, moderator], properties: {id: {type: string}, node: {type: string}, moderator: {type: boolean}}}

    LocalMeeting:
      type: object
      required: [name, nodes, sequencer, participants, sources]
      properties:
        name: {type: string, description: A bare JID.}
        nodes: {$ref: "#/components/schemas/Strings"}
        sequencer: {type: string}
        title: {type: string, description: Of the stored room.}
        encrypted: {type: boolean}
        participants: {type: array, items: {type: object, required: [id, node], properties: {id: {type: string}, node: {type: string}}}}
        sources:
          type: array
          items:
            type: object
            required: [name, kind, node, from, upstream, path, height, relayed_to, layers]
            properties:
              name: {type: string}
              kind: {type: string, enum: [audio, video]}
              video_type: {type: string}
              node: {type: string}
              from: {type: string}
              upstream: {type: string}
              path: {$ref: "#/components/schemas/Strings"}
              height: {type: integer}
              relayed_to: {$ref: "#/components/schemas/Strings"}
              layers: {type: array, items: {type: integer}}
