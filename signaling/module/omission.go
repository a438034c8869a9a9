package module

import "slices"

// OmissionReason is why something is missing from recordings or captions.
type OmissionReason string

// OmittedEncryption is the reason for media that is encrypted end to end.
const OmittedEncryption OmissionReason = "encryption"

// maxOmitted is how many occupants are named for one reason.
const maxOmitted = 10

// Omission is who is missing for one reason.
type Omission struct {
	Reason OmissionReason `json:"reason"`
	Who    []Omitted      `json:"who,omitempty"`
	More   int            `json:"more,omitempty"` // who are not named
}

// Omitted is an occupant in an [Omission].
type Omitted struct {
	Nick string `json:"id"`
	Name string `json:"name"`
}

// Add adds an occupant.
func (o *Omission) Add(who Omitted) {
	if len(o.Who) < maxOmitted {
		o.Who = append(o.Who, who)
	} else {
		o.More++
	}
}

// Equal reports whether two omissions are the same.
func (o Omission) Equal(other Omission) bool {
	return o.Reason == other.Reason && o.More == other.More && slices.Equal(o.Who, other.Who)
}
