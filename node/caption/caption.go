package caption

import (
	"encoding/json"
	"strings"
	"time"
	"unicode"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// Sender is whom captions come from on the bridge channel, and whom typists write to. No endpoint has this name.
const Sender = "transcriber"

// GapText stands for speech that was lost.
const GapText = "[…]"

// Caption is one piece of a transcript.
type Caption struct {
	// ID is unique in the meeting. An interim caption is replaced by the next one with its ID.
	ID string
	// Speaker is the endpoint of the speaker or typist, "" for a captioner's software. Name is its display name.
	Speaker room.EndpointID
	Name    string
	// Language is a tag of BCP 47, or "".
	Language string
	// Text is empty in a final caption that withdraws an interim one.
	Text string
	// Start and End say when it was spoken, by the clock of the node that has the value.
	Start, End time.Time
	Interim    bool
	Typed      bool
	// Gap says that speech was lost. Text is [GapText] then.
	Gap bool
	// Sealed says that Text is encrypted end to end.
	Sealed bool
	// Receipt tells the other nodes which post of a captioner's software it includes.
	Receipt string
}

// Payload returns the caption as participants get it.
func (c Caption) Payload() json.RawMessage {
	const kind = "transcription-result"
	type object = map[string]any
	payload := object{
		"type": kind, "event": kind, "message_id": c.ID, "is_interim": c.Interim, "stability": 1, "language": c.Language,
		"timestamp": c.Start.UnixMilli(), "duration": c.End.Sub(c.Start).Milliseconds(),
		"participant": object{"id": c.Speaker, "name": c.Name}, "transcript": []object{{"text": c.Text}},
	}
	if c.Interim {
		payload["stability"] = 0
	}
	for name, isSet := range map[string]bool{"typed": c.Typed, "gap": c.Gap, "sealed": c.Sealed} {
		if isSet {
			payload[name] = true
		}
	}
	text, _ := json.Marshal(payload) // cannot fail: only strings, numbers and booleans
	return text
}

// cleaned returns the caption within the limits of a frame, and with plain texts.
func (c Caption) cleaned() Caption {
	if c.Gap {
		c.Text = GapText
	}
	c.Text = cut(Plain(c.Text), wire.MaxCaptionText)
	for _, label := range []*string{&c.ID, &c.Name, &c.Language} {
		*label = cut(Plain(*label), wire.MaxCaptionLabel)
	}
	if c.End.Before(c.Start) {
		c.End = c.Start
	}
	return c
}

// Plain returns a text as one line of valid UTF-8 with single spaces, without control characters and bidi controls.
func Plain(text string) string {
	return strings.Join(strings.Fields(strings.Map(func(r rune) rune {
		if !unicode.IsSpace(r) && unicode.In(r, unicode.Cc, unicode.Bidi_Control, unicode.Noncharacter_Code_Point) {
			return -1
		}
		return r
	}, text)), " ")
}

func cut(text string, size int) string { return strings.ToValidUTF8(text[:min(len(text), size)], "") }
