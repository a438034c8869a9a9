package module

import (
	"strconv"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// NSChat is the namespace of the long history, of pinned messages and of the mark of a message's sender.
const NSChat = "urn:atoll:chat"

// Mark is what a node vouches for about somebody, whatever name they have chosen.
type Mark struct {
	// Person is [Occupant].ID.
	Person    string `json:"person,omitempty"`
	Moderator bool   `json:"moderator,omitempty"`
	LoggedIn  bool   `json:"loggedIn,omitempty"`
}

// Element returns the mark as the child of a message. Nodes remove an element of its name from the
// stanzas of clients.
func (m Mark) Element() *stanza.Element {
	return stanza.New(NSChat, "identity", "person", m.Person, "moderator", strconv.FormatBool(m.Moderator), "logged-in", strconv.FormatBool(m.LoggedIn))
}

// MarkOf returns the mark in a message, or the zero value.
func MarkOf(message *stanza.Element) Mark {
	e := message.Child(NSChat, "identity")
	if e == nil {
		return Mark{}
	}
	return Mark{Person: e.Attr("person"), Moderator: e.Attr("moderator") == "true", LoggedIn: e.Attr("logged-in") == "true"}
}

// ChatMessage is a message to everybody, with its sender's name and mark at that time.
type ChatMessage struct {
	From string `json:"from"` // a nick
	ID   string `json:"id"`
	Name string `json:"name,omitempty"`
	Mark
	At int64 `json:"at"` // in Unix milliseconds
	// Text is empty if the message is encrypted.
	Text string `json:"text,omitempty"`
}

// HistoryPage returns the answer to a request for older messages. before is the cursor for the next one, "" at the end.
func HistoryPage(messages []ChatMessage, before string) *stanza.Element {
	return JSONMessage("chat_history", Object{"messages": append([]ChatMessage{}, messages...), "before": before})
}

// HistoryChanged returns the notice for a client whose pages are outdated.
func HistoryChanged() *stanza.Element { return JSONMessage("chat_history", Object{}) }
