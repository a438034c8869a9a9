package rights

// Tenure tells apart the people who have had one key in turn. It is when the last of them left, in Unix milliseconds,
// and 0 if nobody has. It only rises, whatever the clocks say.
type Tenure int64

// Status says whether somebody has a key now.
type Status uint8

// The statuses.
const (
	// Suspended may pass: the login method is off, the directory lacks the user, or the user is dormant.
	Suspended Status = iota
	// Left is final for the person who had the key.
	Left
	// Unseen is a user whom the login method cannot look up, and whose login no node has recorded.
	Unseen
	// Active is a user whom the login method accepts.
	Active
)

// Standing is what a node knows of the person with a key, who need not be connected.
type Standing struct {
	Status Status
	Tenure Tenure
	Person *Person // nil unless Active
}

// Ref is how a record names a person.
type Ref struct {
	Key    string `json:"k,omitempty"` // [Person.Key]
	Tenure Tenure `json:"t,omitempty"`
}

// HasLeft reports whether the person has left for good, given the standing of the key.
func (r Ref) HasLeft(s Standing) bool { return r.Tenure < s.Tenure }

// People knows the standing of every key. It never blocks.
type People interface {
	Standing(key string) Standing
}
