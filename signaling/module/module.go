// Package module holds the features of a room that go beyond presence, chat and roles, and the list of them ([All]).
// The room (signaling/muc), the stanza router, service discovery, config.js and the operator's settings all read that
// list. A feature that needs only the hooks of [Module] is one file and one entry in list.go: password.go is an example
// of a switch for a room's owner, and roomsize.go of one for the operator.
//
// A hook has at least two users. What only one feature needs of the room is an exported function that signaling/muc
// calls by name, such as [Withdraw], [RoomList] and [Room.MaySay]. A feature with sessions or media of its own, such as
// the lobby, breakout rooms and recordings, also has a part in node/conference.
//
// It is an engine package. A [Module] has no state of its own: its hooks are pure functions of a [Room] that return
// writes to the replicated room state (cascade/room). So a feature survives the death of any node, a partition and a
// restart without doing anything for it.
//
// # Where hooks run
//
// Hooks that return writes run only at the room's sequencer; the other nodes forward their clients' requests to it.
// The other hooks run at every node, for its own clients. Admit runs at a join, and again for an occupant who joined
// without knowing of a restriction, as happens on the other side of a partition.
//
// # Breakout rooms
//
// A breakout room is a room of its own, with its own state and the modules that are not marked Meeting. Whoever is in
// one stays an occupant of the main room, with a Place. The Meeting modules run in the main room only, and serve its
// occupants wherever they are.
//
// A breakout room's sequencer copies the Inherited fields of the main room at first and after each change
// (breakout_rules.go), so a new restriction needs only to be listed there. A moderator may change a rule in one breakout
// room, and the later change wins.
//
// Besides Jitsi's requests, <breakout_rooms type="features/breakout-rooms/..."/> has these types:
//
//	assign, recall       send the main room's participants to the smallest rooms, and everybody back
//	timer, broadcast     with seconds until the recall, and with a text for all rooms
//	talk on="true"       lifts audio moderation and starting muted in the breakout rooms
//	close on="true"      refuses a participant any breakout room but the assigned one, and moves it there from the main room
//	help on="true"       from anybody in a breakout room: calls the moderators until one comes, or until the recall
//
// The component also takes Jibri's requests to stop, pause and resume the main room's recordings. The list of rooms
// (breakout_list.go) gains "closed", "talk" (while there is a rule to lift), "outputs" and "recalledAt"; a room gains "help"
// and "assigned", and a participant "raisedHand". Assignments belong to the person. They and the recall have times, by
// which a client that has reloaded sees whether it was moved meanwhile.
//
// # Attendance
//
// speakerstats.go answers for the whole meeting. The occupants of one seat, or of one logged-in user, are one attendee.
// When the meeting is ended for all, moderators get the attendance before they are removed.
//
// # Polls
//
// An open poll is Jitsi's: everybody gets each vote with its voter. A private one (polls_private.go) is "anonymous", or
// "hidden" until it is closed, or both. It has the commands new-private-poll and answer-private-poll.
// It is announced like any poll, but its answers and its kind are in the member "private", and older
// clients see one answer that says that they cannot vote. Its votes are never sent one by one. Everybody gets poll-totals:
// how many have "voted", then "counts" unless they are hidden, and with those "voters" unless it is anonymous. A voter gets
// own-vote, as do all devices of an account in an open poll. A vote replaces that of the same seat or account.
// # Pinned messages
//
// A moderator sends the room's focus <pin xmlns="urn:atoll:chat" from="nick" id="..."/>, or <unpin/>. pins.go copies the
// message from the history into the room state, and everybody gets {"type": "chat_pins", "pins": [[ChatMessage]]} from the
// room; a joiner only if the room has had one. The pin of an encrypted message has a digest instead of a text.
// After an edit, its author or a moderator replaces that with <revise/>.
//
// # Recordings
//
// recording.go holds the state of a room's recordings, and jibri.go the protocol of Jitsi's clients for them. Only
// those who may record get the link. A client that wants to ask its user first joins with
// <ask xmlns="urn:atoll:recording"/> in its MUC element, and is refused with <recorded file="true" stream="false"/> in
// that namespace while the room is recorded, also before it is sent to the lobby. A joiner's status of a file has
// elapsed, the seconds recorded so far. obligation.go lets the operator require the recording.
//
// omissions.go tells those who may record what is left out: {"type": "recording_omissions", "omissions": [{"reason",
// "who": [{"id", "name"}], "more"}]} comes from the room. stage.go reads the video that a moderator has chosen for
// recordings and the broadcast from the metadata.
//
// pause.go adds the actions pause and resume for a file. Its status stays "on", and gains paused="true".
//
// # Broadcasts
//
// broadcast.go holds the switch that lets viewers watch, and broadcast_keys.go the stream key and the viewer key. A
// moderator sends <broadcast xmlns="urn:atoll:broadcast" action="..."/> to the module, with the action start, stop,
// create-keys, replace-stream-key or replace-viewer-key. Everybody gets {"on", "viewers"} as a JSON message, and
// moderators also "streamKey" and "viewerKey". Jitsi's clients see a live stream, which their moderators can stop. A
// join that asks about recordings is refused with broadcast="true" too.
//
// # Viewers' questions and votes
//
// Viewers reach the room through their node (node/media/backchannel), which calls [AddQuestions] and [SetViewerTally].
// Occupants who moderate send the component viewers a JSON message {"command", "id"}. The commands are publish, answered,
// dismiss, invite and withdraw-invitation for a question, open-poll for a poll, and dismiss-pending, questions-on and
// questions-off. Occupants get {"questions", "removed", "polls"} with what has changed, or
// with "all" what there is. Only moderators get unpublished questions, "asking" and "invitations".
//
// An invited viewer joins with <invitation xmlns="urn:atoll:broadcast">grant</invitation> in its MUC element
// (stage_invitations.go). That replaces the lobby and the password once, and nothing else.
//
// # Captions
//
// captions.go holds the switch for automatic captions, and captions_typed.go the typists and the captioner's key. Package
// node/caption specifies what clients send and get.
//
// # Drawings
//
// drawing.go lists the surfaces and says who may draw; signaling/drawing has the strokes. Its requests are
// <open owner="nick"/> for a screen share and without an owner for the whiteboard, <clear surface="id"/>,
// <close surface="id"/> for the whiteboard, and <allow who="everyone|moderators"/>, all in urn:atoll:drawing.
//
// # Interpreters
//
// A moderator sends the component interpretation <assign id="person" language="es"/> or <unassign id="person"/>, and an
// interpreter <floor on="true|false"/> to speak to everybody for a while, all in urn:atoll:interpretation. A person is an
// [Occupant].ID. Everybody gets {"interpreters": [{"id", "language", "floor"}]}. A listener asks for the microphones of a
// language by name, with ReceiverAudioSubscription on the bridge channel; nobody else gets them. Audio moderation does not
// apply to a language's channel. A kick or a ban ends the assignment. Each breakout room has its own interpreters.
//
// # Stored rooms
//
// The node tells a meeting which stored room it is a use of ([Room].Stored). storedroom.go copies the room's title and
// controls once, and announces {"storedRoom":{"id"}} in the metadata. The stream key and the viewer key are the room's.
// Whichever of the two has the later generation of a key passes it to the other, so a key that is replaced in a meeting
// stays replaced. A moderator's broadcast status lists as "lasting" those keys that are the room's: a kept meeting and a
// stand-in have others.
//
// # Without the host
//
// A stand-in gets no key that somebody else has made, which its status shows as "withheld", and no link to a recording
// that somebody else has started. standin.go withdraws the rest when a moderator returns. supervision.go stops
// recordings, live streams and the broadcast after [MaxUnsupervised] without any moderator.
//
// # Removals
//
// removal.go remembers who was kicked or banned. A ban holds for the logged-in user, and a kicked user's login no longer
// leads past the lobby. All keys are replaced if the person has moderated since they were made. Links to recordings
// name their holder, and the removal revokes that name; whoever returns gets another.
//
// # Encrypted meetings
//
// The web client's presence has <e2ee xmlns="urn:atoll:e2ee" check="..."/> if its link has a key. The first occupant
// gives the meeting its check value, or none (encryption.go). A join that differs is refused with
// <encryption reason="required|mismatch|clear"/> in that namespace. Such a meeting is never recorded or broadcast.
package module

import (
	"iter"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Module is one feature of a room. Every field is optional.
type Module struct {
	// Fields are the parts of the room state that belong to the module.
	Fields []room.Rule
	// UpdatesTickets says that changes of Fields must reach the clients' room tickets at once, as restrictions do.
	UpdatesTickets bool
	// Settings become flags, environment variables and keys of the settings file.
	Settings []Setting
	// SettingsChanged runs at the sequencer when the operator changes the settings during a meeting.
	SettingsChanged func(r Room, before Settings) []room.Write

	// Meeting says that the module applies to the whole meeting, with its breakout rooms.
	Meeting bool
	// Inherited are the keys, or families of keys, that a breakout room copies from the main room whenever they change there.
	Inherited []string
	// Inherit, if set, returns the writes for one such change instead. before is the main room's previous value.
	Inherit func(r Room, before string, change room.Write) []room.Write

	// Address makes the module an XMPP component at <Address>.<domain>. The domain's service discovery lists it with
	// the type Identity, by which Jitsi clients find it.
	Address, Identity string
	// FocusRequest gives the module the IQs to the room's focus whose payload has this namespace.
	FocusRequest string
	// ComponentFeatures are listed in the service discovery of the component.
	ComponentFeatures []string
	// ClientConfig are keys for config.js.
	ClientConfig map[string]any
	// Check sees a request first, at the node of its sender. It may refuse the request, or answer an IQ by giving it a
	// Result.
	Check func(r Room, req *Request) *Refusal
	// Handle applies a request that Check has left open. Any occupant can send one, so Handle checks req.From.Moderator
	// where that matters.
	Handle func(r Room, req *Request) ([]room.Write, *Refusal)

	// Changed returns what to tell this node's occupants after the keys have changed, of which one belongs to Fields or
	// Reads.
	Changed func(r Room, before room.Values, keys []string) []Notice
	// Reads are fields of the core or of other modules that Changed or Form depend on.
	Reads []room.Rule
	// Greet returns the messages that bring one occupant up to date. With GreetsEarly, a joiner gets them before its
	// own presence.
	Greet       func(r Room, to Occupant, g Greeting) []*stanza.Element
	GreetsEarly bool
	// Presences returns those that bring an occupant up to date. A joiner gets them before its own presence.
	Presences func(r Room, g Greeting) []Presence

	// Features returns the module's features in the service discovery of the room (XEP-0045 6.4).
	Features func(r Room) []string
	// Info returns the module's fields in the form of that service discovery, which only occupants get.
	Info func(r Room) []FormField
	// Form returns the module's fields in the room configuration form (XEP-0045 10.2).
	Form func(r Room) []FormField
	// Configure applies the form, which only an owner can submit. Absent fields keep their values.
	Configure func(r Room, form Form) ([]room.Write, *Refusal)

	// Admit may veto a join.
	Admit func(r Room, a Applicant) *Refusal
	// Lock says that Admit applies to the viewers of a broadcast too.
	Lock bool
	// MaySend may veto a source. The SFU forwards no packet of a vetoed source.
	MaySend func(r Room, o Occupant, source room.Source) bool

	// Next returns when Tick is due, the zero time for never. A Tick that leaves the time in the past is repeated after
	// a second. The room keeps the result until it changes, so Next must not depend on logins or on an [Input].
	Next func(r Room) time.Time
	// Tick returns writes, and the occupants who are kicked after them, whichever node serves them.
	Tick func(now time.Time, r Room) ([]room.Write, []Expulsion)
}

// fieldOverhead is what a field takes of the room state besides its key and its value, in bytes.
const fieldOverhead = 64

// Request is a message or an IQ that an occupant sent to a module.
type Request struct {
	Now    time.Time
	From   Occupant
	Stanza *stanza.Element
	// Result is the payload of the IQ result, which a hook may set.
	Result *stanza.Element
}

// Expulsion is an occupant whom a module removes, and what it is told.
type Expulsion struct{ Nick, Reason string }

// Immediately is a time for [Module].Next that has always passed.
var Immediately = time.Unix(0, 0)

// dueIf returns the time for a [Module].Next that waits for a condition.
func dueIf(condition bool) time.Time {
	if condition {
		return Immediately
	}
	return time.Time{}
}

// Room is what hooks see of a room. They must not change it.
type Room struct {
	// JID is the room's address as nodes know it, and Names translates it.
	JID   string
	Names mapper.Mapper
	// Lobby says, in a breakout room, that the main room's lobby is on.
	Lobby bool
	// MainRules is, in a breakout room, what it inherits ([Module].Inherited). It is nil while that is unknown.
	MainRules room.Values

	State    room.Values
	Settings Settings
	// Stored is nil unless the meeting is a use of a stored room.
	Stored *StoredRoom
	// Occupants returns the occupants of all nodes in the order of joining.
	Occupants func() []Occupant
	// KeyHolders and Roles yield the same occupants without allocating.
	KeyHolders iter.Seq[KeyHolder]
	Roles      iter.Seq[Role]
	// SharesScreen reports whether the occupant with a nick shares its screen in this room.
	SharesScreen func(nick string) bool
	// OnlyChat says that there are occupants, and that none of them has media: bots have stayed after a meeting.
	OnlyChat bool
	// Attendees returns who is or was in the room, in the order of joining.
	Attendees func(now time.Time) []room.Attendee

	// Message returns the last message to everybody that a nick has sent with an id, if the history holds it.
	Message func(from, id string) (ChatMessage, bool)

	// NewSecret returns an unguessable text of letters and digits.
	NewSecret func() string
	// Inputs are read with [Input.Get].
	Inputs Inputs
}

// OccupantJID returns the address that clients are given for an occupant.
func (r Room) OccupantJID(nick string) string { return r.Names.Public(r.JID) + "/" + nick }

// Occupant is somebody who is in the room or asks to join.
type Occupant struct {
	Nick string // the endpoint id
	// Person is the bare JID by which the room state knows the occupant.
	Person string
	// User stands for its login in this room, on all of its devices. It is "" for a guest.
	User string
	// Affiliation is the one that the room state records, "none" if it has none.
	Affiliation string
	Moderator   bool
	// StandIn says that it moderates only until an owner returns.
	StandIn bool
	// Host and Follower come from its login: it is a moderator in any case, or never by being the first.
	Host, Follower bool
	// ChatOnly says that it has no media.
	ChatOnly bool
	// Caller says that it takes part by telephone, and so cannot go to a breakout room.
	Caller bool
	// Encrypts says that its media is encrypted end to end.
	Encrypts bool
	// Check is the check value in its presence ([CheckOf]).
	Check string

	// ID is the nick of the person's first occupancy, which a reload does not change.
	ID     string
	JID    string // real full JID
	Name   string
	Joined room.Time
	// Place is the id of the breakout room that it is in, [InTransit], or "" if it is in this room.
	Place string
	// RaisedHand says that its hand is up, in whichever room it is.
	RaisedHand bool
}

// StandingIn returns the Person of a stand-in, and "" for anybody else.
func (o Occupant) StandingIn() string {
	if o.StandIn {
		return o.Person
	}
	return ""
}

// Role is the part of an [Occupant] that says who moderates.
type Role struct {
	Nick, ID, Person   string
	Moderator, StandIn bool
	Place              string
}

// InTransit is the Place of an occupant who has left one room of the meeting and not entered another yet.
const InTransit = "-"

// Notice is a message to occupants, from the module's address or else from the room.
type Notice struct {
	// To selects the recipients. Nil selects all.
	To       func(Occupant) bool
	Children []*stanza.Element
	// Personal, if set, returns the child for each recipient, instead of Children.
	Personal func(Occupant) *stanza.Element
	// As, if set, makes it a groupchat message of the occupant with that nick, in whichever room the recipient is.
	As string
	// Presence, if set, is sent instead of a message, to all who are in this room.
	Presence *Presence
}

// Presence is that of an occupant whom no client stands for.
type Presence struct {
	Nick, JID string // both empty for the focus
	Gone      bool
	Children  []*stanza.Element
}

// Greeting says why an occupant is brought up to date.
type Greeting struct {
	Occasion Occasion
	Now      time.Time
	// Since is the time from which the occupant may have missed events.
	Since time.Time
}

// Occasion is the reason for a [Greeting].
type Occasion uint8

// The occasions.
const (
	Entered  Occasion = iota // the client knows nothing of the room
	Resumed                  // its session has come from another node, so what it knows may be outdated
	Promoted                 // it has become a moderator
)

// Applicant is an occupant whose join is being checked.
type Applicant struct {
	Occupant
	// Ahead is how many occupants were in the room before the applicant.
	Ahead int
	// HasPlace says that admitting the applicant does not make the room larger: it is checked again after a merge, or it
	// returns with a ticket while its previous occupancy is still shown.
	HasPlace bool
	// Knows reports whether the applicant joined with a password. The comparison takes constant time.
	Knows func(password string) bool
	// Throttle counts a guess of the password, and returns how long the applicant must wait before one is judged. It is
	// nil if the applicant makes no guess.
	Throttle func(right bool) time.Duration
	// Asks reports whether the join has an element <ask> in a namespace. It is false when the applicant is checked again.
	Asks func(namespace string) bool
}

// Refusal is a stanza error (RFC 6120 8.3).
type Refusal struct {
	Type, Condition, Text string
	Detail                *stanza.Element // an application-specific condition, or nil
	// Code lets clients translate Text. A refusal that users meet has one.
	Code errcode.Code
}

// Setting is something that the operator sets for all rooms of a cluster.
type Setting struct {
	Name        string // of the flag, without dashes
	Placeholder string // what a value looks like, for --help
	Default     string
	Help        string
	// List says that the setting can be repeated. Parse gets the values separated by commas.
	List bool
	// Parse returns the canonical form of a value, or what is wrong with it.
	Parse func(value string) (string, error)
	// Stricter returns the value under which two canonical values, a cluster's and a node's, both hold.
	Stricter func(a, b string) string
}

// Settings are the values that the operator gave, by name.
type Settings map[string]string

// Get returns the value of a setting, or its default.
func (s Settings) Get(setting Setting) string {
	if value, ok := s[setting.Name]; ok {
		return value
	}
	return setting.Default
}
