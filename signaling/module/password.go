package module

import (
	"fmt"
	"math"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/errcode"
)

// MaxPassword is the longest room password, in bytes.
const MaxPassword = 256

// FormSecret is the password's field in the room configuration form.
const FormSecret = "muc#roomconfig_roomsecret"

const formProtected = "muc#roomconfig_passwordprotectedroom"

// FieldPassword is the room password. Of concurrent writes a password wins over its removal.
var FieldPassword = room.Field[string]{Key: "password", Codec: room.String, Restricts: true}

// Password is the password-protected room of XEP-0045 7.2.5.
var Password = Module{
	Meeting: true,
	Fields:  []room.Rule{FieldPassword.Rule()},

	Features: func(r Room) []string {
		if FieldPassword.Get(r.State) != "" {
			return []string{"muc_passwordprotected"}
		}
		return []string{"muc_unsecured"}
	},

	Form: func(r Room) []FormField {
		secret := FieldPassword.Get(r.State)
		return []FormField{Checkbox(formProtected, secret != ""), {FormSecret, "text-private", secret}}
	},

	Configure: func(r Room, form Form) ([]room.Write, *Refusal) {
		secret, given := form[FormSecret]
		if !given {
			secret = FieldPassword.Get(r.State)
		}
		protected, refusal := form.Bool(formProtected, secret != "")
		switch {
		case given && len(secret) > MaxPassword:
			return nil, NotAcceptable("password too long")
		case refusal != nil:
			return nil, refusal
		case !protected && secret != "" && secret != FieldPassword.Get(r.State):
			return nil, NotAcceptable("a password needs " + formProtected)
		case !protected:
			secret = ""
		case secret == "":
			return nil, NotAcceptable("a password is missing")
		}
		return []room.Write{FieldPassword.Set(secret)}, nil
	},

	Lock: true,
	Admit: func(r Room, a Applicant) *Refusal {
		secret := FieldPassword.Get(r.State)
		if secret == "" {
			return nil
		}
		right := a.Knows(secret)
		if a.Throttle != nil {
			if wait := a.Throttle(right); wait > 0 { // Jitsi's clients would give up on any other condition
				seconds := int(math.Ceil(wait.Seconds()))
				text := fmt.Sprintf("too many wrong passwords; try again in %d s", seconds)
				return &Refusal{Type: "wait", Condition: "not-authorized", Text: text, Code: errcode.TooManyAttempts.With(seconds)}
			}
		}
		if !right {
			return &Refusal{Type: "auth", Condition: "not-authorized"}
		}
		return nil
	},
}
