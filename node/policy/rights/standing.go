package rights

// Tenure tells apart the people who have had one key in turn. It is 0 until one has left, and rises with each
// departure, whatever the clocks say. To compare a departure with a time, use [Standing.ChangedHandsAfter].
type Tenure int64

// Status says whether somebody has a key now.
type Status uint8

// The statuses.
const (
	// Suspended may pass: the login method is off, the directory lacks the user, or the user is dormant.
	Suspended Status = iota
	// Left is final for the person who had the key.
	Left
	// Unseen is a user whom the login method cannot look up, and whose rights no node has recorded.
	Unseen
	// Active is a user whom the login method accepts.
	Active
)

// Standing is what a node knows of the person with a key, who need not be connected.
type Standing struct {
	Status Status
	Tenure Tenure
	Reused int64   // when the key was given out again, in Unix milliseconds, or 0
	Missed int64   // when the directory last began to lack or disable the person, likewise
	Person *Person // nil unless Active
	// Skipped counts the values below Tenure that other nodes may have given to the same departure.
	Skipped Tenure
	// IsID says that a login has had the key, which is therefore no display name that an earlier release has stored.
	IsID bool
}

// ChangedHandsAfter reports whether the person who had the key at a time in Unix milliseconds has left. It is for
// records that have no [Ref].
func (s Standing) ChangedHandsAfter(at int64) bool {
	return s.Status == Left || max(int64(s.Tenure), s.Reused) > at
}

// IsLastDeparture reports whether nobody has left since the departure that began a tenure.
func (s Standing) IsLastDeparture(t Tenure) bool { return t >= s.Tenure-s.Skipped }

// Ref is how a record names a person.
type Ref struct {
	Key    string `json:"k,omitempty"` // [Person.Key]
	Tenure Tenure `json:"t,omitempty"`
}

// HasLeft reports whether the person has left for good, given the standing of the key.
func (r Ref) HasLeft(s Standing) bool { return r.Tenure < s.Tenure }

// Epoch changes when all logins with a key end.
type Epoch struct {
	Tenure Tenure `json:"t,omitempty"`
	// Gone says that the person has left, or that the directory no longer has them.
	Gone   bool   `json:"g,omitempty"`
	Logout int64  `json:"l,omitempty"` // logins before this Unix time have ended
	Salt   string `json:"s,omitempty"` // of an account's password
}

// HasLeft reports whether the person of e is gone in a later epoch.
func (e Epoch) HasLeft(later Epoch) bool { return later.Gone || e.Tenure < later.Tenure }

// HasLoggedOut reports whether a logout everywhere or a new password lies between e and a later epoch.
func (e Epoch) HasLoggedOut(later Epoch) bool {
	return e.Logout < later.Logout || e.Salt != "" && later.Salt != "" && e.Salt != later.Salt
}

// People knows the standing of every key. It never blocks.
type People interface {
	Standing(key string) Standing
}
