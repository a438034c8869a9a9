package release

import "time"

// ManifestFile is the name of a fixture's [Manifest].
const ManifestFile = "manifest.json"

// Manifest says what a release has put into a fixture. A fixture is the working directory of two stopped nodes, at
// 127.0.1.1 and 127.0.1.2: their folders "first" and "second", each with "data" and perhaps "atoll.yaml", and, if the
// release had them, the store "recordings" and the file "backup".
type Manifest struct {
	Stopped      time.Time
	Nodes        []string          // names
	Certificates []string          // SHA-256 of the one that each node presented
	Passwords    map[string]string `json:",omitempty"` // by account
	Removed      map[string]string `json:",omitempty"` // the same for accounts that were removed
	Answers      []Answer
}

// Answer is a GET request to the first node, and what the release answered.
type Answer struct {
	About  string
	Admin  bool `json:",omitempty"` // at the admin API
	Local  bool `json:",omitempty"` // from data that a backup leaves out
	Path   string
	Bearer string `json:",omitempty"`

	Status int
	Text   string         `json:",omitempty"` // a part of the body
	SHA256 string         `json:",omitempty"` // of the body
	Fields map[string]any `json:",omitempty"` // some of a JSON body
}
