// Package module is the framework for the features of a room that go beyond presence, chat and roles. It also has the
// small modules that others build on, such as the lobby, the password and the metadata. Larger features have a package
// each below it, and package builtin lists all.
//
// The room (signaling/muc), the stanza router, service discovery, config.js and the operator's settings all read a
// [List]. A feature that needs only the hooks of [Module] is one file and one entry in it: password.go is an example of
// a switch for a room's owner, and roomsize.go of one for the operator.
//
// A hook has at least two users. What only one feature needs of the room is an exported function that signaling/muc
// calls by name, such as [AmendPins] and [Room.MaySay]. A feature with sessions or media of its own also has a part
// (node/part), which passes what it finds to the module as an [Input].
//
// It is an engine package, as are those below it. A [Module] has no state of its own: its hooks are pure functions of a
// [Room] that return writes to the replicated room state (cascade/room). So a feature survives the death of any node, a
// partition and a restart without doing anything for it.
//
// # Where hooks run
//
// Hooks that return writes run only at the room's sequencer; the other nodes forward their clients' requests to it.
// The other hooks run at every node, for its own clients. Admit runs at a join, and again for an occupant who joined
// without knowing of a restriction, as happens on the other side of a partition.
//
// # Attendance
//
// speakerstats.go answers for the whole meeting. The occupants of one seat, or of one logged-in user, are one attendee.
// When the meeting is ended for all, moderators get the attendance before they are removed.
//
// # Pinned messages
//
// A moderator sends the room's focus <pin xmlns="urn:atoll:chat" from="nick" id="..."/>, or <unpin/>. pins.go copies the
// message from the history into the room state, and everybody gets {"type": "chat_pins", "pins": [[ChatMessage]]} from the
// room; a joiner only if the room has had one. The pin of an encrypted message has a digest instead of a text.
// After an edit, its author or a moderator replaces that with <revise/>.
//
// # Encrypted meetings
//
// The web client's presence has <e2ee xmlns="urn:atoll:e2ee" check="..."/> if its link has a key. The first occupant
// gives the meeting its check value, or none (encryption.go). A join that differs is refused with
// <encryption reason="required|mismatch|clear"/> in that namespace. Such a meeting is never recorded or broadcast.
package module
