package module

import (
	"cmp"
	"encoding/base64"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// NSEncryption is the namespace of the web client's end-to-end encryption.
const NSEncryption = "urn:atoll:e2ee"

const checkLength = 22 // 16 bytes in base64url

// Encryption says that a meeting is encrypted end to end.
type Encryption struct {
	// Check is derived from the secret in the meeting's link, which nodes never see.
	Check string `json:"check"`
	Since int64  `json:"since"` // Unix milliseconds
}

// FieldEncryption is not set in a meeting that runs in clear. When two room states merge, an
// encrypted one therefore wins over one in clear. Of two encrypted ones the older wins.
var FieldEncryption = room.Field[Encryption]{
	Key: "e2ee", Codec: JSONCodec[Encryption](), Restricts: true,
	Combine: func(earlier, later Encryption) Encryption {
		if later.Since < earlier.Since {
			return later
		}
		return earlier
	},
}

// KeyHolder is an occupant as far as encryption is concerned.
type KeyHolder struct {
	Nick   string
	Joined room.Time
	// Check is the check value in its presence, "" if there is none.
	Check string
	// Away says that it is in another room of the meeting. Its presence here has no check value then.
	Away bool
}

// KeyCheck keeps apart those who cannot understand each other: a client without the key would play ciphertext as loud
// noise. Secrecy does not depend on it.
var KeyCheck = Module{
	Meeting: true,
	Fields:  []room.Rule{FieldEncryption.Rule()},

	Admit: func(r Room, a Applicant) *Refusal {
		if a.Place != "" { // it is checked when it enters a room
			return nil
		}
		return r.CompareCheck(a.Check, a.Joined)
	},

	Next: func(r Room) time.Time {
		return DueIf(r.IsEncrypted() && StoredCheck(r.State) == "" || len(strangers(r)) > 0)
	},
	Tick: func(now time.Time, r Room) (writes []room.Write, _ []Expulsion) {
		if check, _ := r.meetingCheck(0); check != StoredCheck(r.State) {
			writes = append(writes, FieldEncryption.Set(Encryption{check, now.UnixMilli()}))
		}
		return writes, strangers(r)
	},
}

// CheckOf returns the check value in a presence, "" if it has none. A malformed one is returned as a value that no
// meeting has.
func CheckOf(presence *stanza.Element) string {
	e := presence.Child(NSEncryption, "e2ee")
	if e == nil {
		return ""
	}
	if check := e.Attr("check"); isCheck(check) {
		return check
	}
	return "malformed"
}

func isCheck(s string) bool {
	if len(s) != checkLength {
		return false
	}
	_, err := base64.RawURLEncoding.DecodeString(s)
	return err == nil
}

// StoredCheck returns the check value in a room state. One from before the meeting was ended for all does not count.
func StoredCheck(state room.Reader) string {
	e := FieldEncryption.Get(state)
	if e.Check == "" || EndedSince(state, time.UnixMilli(e.Since)) {
		return ""
	}
	return e.Check
}

// IsEncrypted reports whether the meeting is one of the web client's encrypted meetings.
func (r Room) IsEncrypted() bool {
	check, _ := r.meetingCheck(0)
	return check != ""
}

// meetingCheck returns the meeting's check value, "" for a meeting in clear. Until the sequencer has stored one, the
// occupants decide who joined before a time (0: all of them): any of them in clear, or else the first. Without such
// occupants the meeting is undecided. One that must be recorded is in clear.
func (r Room) meetingCheck(before room.Time) (check string, decided bool) {
	if r.MustRecord() {
		return "", true
	}
	if stored := StoredCheck(r.State); stored != "" {
		return stored, true
	}
	for o := range r.KeyHolders {
		switch {
		case before != 0 && o.Joined >= before:
		case o.Check == "":
			return "", true
		case !decided && isCheck(o.Check):
			check, decided = o.Check, true
		}
	}
	return check, decided
}

// CompareCheck returns why a client with a check value does not belong in the meeting, or nil. joined is 0 for a
// newcomer. Whoever returns to a meeting in clear with a ticket is not locked out by a stranger with a key who came
// first after a restart.
func (r Room) CompareCheck(check string, joined room.Time) *Refusal {
	if check != "" && r.MustRecord() {
		return mustStayClear()
	}
	if check != "" {
		joined = 0
	}
	want, decided := r.meetingCheck(joined)
	if !decided && (check == "" || isCheck(check)) {
		return nil
	}
	return checkRefusal(want, check, decided)
}

func mustStayClear() *Refusal {
	return &Refusal{Type: "auth", Condition: "forbidden", Text: "this meeting must be recorded, so it cannot be encrypted", Code: errcode.MustBeRecorded}
}

func checkRefusal(want, got string, decided bool) *Refusal {
	var reason, text string
	var code errcode.Code
	switch {
	case got == want:
		return nil
	case got == "":
		code, reason, text = errcode.EncryptionRequired, "required", "This meeting is encrypted; ask for the whole link"
	case want == "" && decided:
		code, reason, text = errcode.EncryptionClear, "clear", "This meeting is not encrypted; ask for its link"
	default:
		code, reason, text = errcode.EncryptionMismatch, "mismatch", "This meeting is encrypted with another key; ask for its link"
	}
	return &Refusal{Type: "cancel", Condition: "not-acceptable", Text: text, Detail: stanza.New(NSEncryption, "encryption", "reason", reason), Code: code}
}

// strangers returns those who got in although they differ from the meeting: at the same moment as its first occupant,
// or before a restart was noticed.
func strangers(r Room) (all []Expulsion) {
	want, decided := r.meetingCheck(0)
	if !decided {
		return nil
	}
	for o := range r.KeyHolders {
		if o.Check != want && !o.Away {
			all = append(all, Expulsion{o.Nick, r.CompareCheck(o.Check, 0).Text})
		}
	}
	return all
}

// RefuseEncrypted returns why no recording or broadcast can start, or nil. In Jitsi's clients a moderator turns
// encryption on for all. Anybody else who announces it is only left out, and cannot prevent a recording.
func RefuseEncrypted(r Room) *Refusal {
	if r.IsEncrypted() {
		return NotAllowed("the meeting is encrypted end to end").Because(errcode.RecordingEncrypted)
	}
	for _, o := range r.Occupants() {
		if o.Encrypts && o.Moderator {
			name := cmp.Or(o.Name, o.Nick)
			return NotAllowed(name + " has turned on end-to-end encryption").Because(errcode.ParticipantEncrypts.With(name))
		}
	}
	return nil
}
