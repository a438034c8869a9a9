package wire

import (
	"fmt"
)

// This build supports the protocol versions from OldestVersion to Version.
const (
	Version       = 19
	OldestVersion = 18
)

// Negotiate returns the newest version that both nodes support. The result is the same at both.
func Negotiate(ours, theirs Hello) (uint16, error) {
	version := min(ours.Newest, theirs.Newest)
	if version < ours.Oldest || version < theirs.Oldest || version == 0 {
		return 0, fmt.Errorf("no common version: this node supports %d to %d, %s supports %d to %d",
			ours.Oldest, ours.Newest, theirs.Name, theirs.Oldest, theirs.Newest)
	}
	return version, nil
}
