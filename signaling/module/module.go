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

// FieldOverhead is what a field takes of the room state besides its key and its value, in bytes.
const FieldOverhead = 64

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

// DueIf returns the time for a [Module].Next that waits for a condition.
func DueIf(condition bool) time.Time {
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
	Host, Follower     bool
	// ByToken and Tag are those of its muc.Rights.
	ByToken bool
	Tag     string
	Place   string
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
