package stored

// Role is what somebody is to a room. A higher one includes the lower ones.
type Role uint8

// The roles.
const (
	Guest  Role = iota
	CoHost      // hosts meetings, and sees the settings and recordings
	Owner       // also changes and deletes them
)
