// Package catalog describes the finished files of recordings, and decides whose they are and which exceed the operator's limits. It is an engine.
//
// A recording has an ID and any number of copies. A copy is what one node recorded without a break (a part), or several of those joined. It has a
// random tag, and never changes once it is finished.
//
// # Format
//
// A [Record] is stored as JSON beside its copy, and is sent between nodes in the same form. Later releases may add fields. They raise the version
// only if this release must leave the copy alone.
//
//	{"version":1,"id":"20261227T004100Z-3fa94c01be27","tag":"5d1c09be","room":"[team]standup@conference.example.org","node":"k3xw7qj2ab",
//	 "started":"2026-12-27T00:41:00.2Z","milliseconds":61500,"bytes":9120331,"timeline_bytes":2210,
//	 "coverage":[{"from":"2026-12-27T00:41:00.2Z","to":"2026-12-27T00:42:01.7Z"}],"parts":["5d1c09be"],"generation":1,
//	 "cluster":"7c0ffee41d02","heard":{"sources":{"478dfae7":"mqzQ/UHnBA=="}}}
package catalog

import (
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/record/coverage"
	"github.com/atoll-mesh/atoll/node/record/tracks"
)

// Version is that of the records that this release reads and writes.
const Version = 1

// Shielded is the version of a stored record whose copy would pass for a duplicate by its time, but has heard something
// that the other copy lacks. The fields are those of [Version].
const Shielded = 2

// Kind is one of the files of a copy, and the extension of its name.
type Kind string

// The files of a copy.
const (
	Video       Kind = ".webm"
	Tracks      Kind = ".tracks" // only if the record gives it a length
	Timeline    Kind = ".jsonl"
	Chapters    Kind = ".vtt"
	Description Kind = ".json"
)

// ContentType returns the media type of the file.
func (k Kind) ContentType() string {
	switch k {
	case Video:
		return "video/webm"
	case Timeline:
		return "application/jsonl; charset=utf-8"
	case Chapters:
		return "text/vtt; charset=utf-8"
	case Description:
		return "application/json"
	}
	return "application/octet-stream"
}

// Interval is a stretch of the recording node's wall clock.
type Interval struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

// Record describes one copy.
type Record struct {
	Version       int            `json:"version"`
	ID            string         `json:"id"`
	Tag           string         `json:"tag"`
	Room          string         `json:"room"` // bare JID
	Node          string         `json:"node"` // that wrote the copy
	Started       time.Time      `json:"started"`
	Milliseconds  int64          `json:"milliseconds"`
	Bytes         int64          `json:"bytes"`
	TimelineBytes int64          `json:"timeline_bytes"`
	TracksBytes   int64          `json:"tracks_bytes,omitempty"`
	Tracks        tracks.Summary `json:"tracks,omitzero"`
	Coverage      []Interval     `json:"coverage,omitempty"` // in order
	Parts         []string       `json:"parts"`              // the tags of the parts that it was made of
	// Generation is higher than that of the stored copies that this one replaces. It is 0 for a copy that was stored only for safe keeping.
	Generation int `json:"generation"`
	// Heard is nil if an earlier release has finished the copy.
	Heard *coverage.Notes `json:"heard,omitempty"`
	// Cluster is the fingerprint of the secret under which the copy was stored. Earlier releases left it out.
	Cluster string `json:"cluster,omitempty"`
}

// Valid reports whether this release understands the record. Only then may its ID and tag become parts of a path.
func (r Record) Valid() bool {
	isKnownVersion := r.Version == Version || r.Version == Shielded && r.Heard != nil
	hasValidNames := ValidID(r.ID) && ValidTag(r.Tag) && len(r.Parts) > 0
	return isKnownVersion && hasValidNames && min(r.Bytes, r.TracksBytes, r.TimelineBytes) >= 0
}

// IsPart reports whether the copy was recorded, and not joined.
func (r Record) IsPart() bool { return len(r.Parts) == 1 && r.Parts[0] == r.Tag }

// Contents returns when the copy was recorded, and what it has heard.
func (r Record) Contents() coverage.Copy {
	recorded := make(coverage.Set, len(r.Coverage))
	for n, i := range r.Coverage {
		recorded[n] = coverage.Span{From: i.From.UnixMilli(), To: i.To.UnixMilli()}
	}
	return coverage.NewCopy(r.Tag, recorded, r.Heard)
}

// Duration returns how long the copy plays.
func (r Record) Duration() time.Duration { return time.Duration(r.Milliseconds) * time.Millisecond }

// End returns when the last moment of the copy was recorded.
func (r Record) End() time.Time {
	if n := len(r.Coverage); n > 0 {
		return r.Coverage[n-1].To
	}
	return r.Started.Add(r.Duration())
}

// Size returns the length of the video, of the tracks or of the timeline.
func (r Record) Size(kind Kind) int64 {
	switch kind {
	case Timeline:
		return r.TimelineBytes
	case Tracks:
		return r.TracksBytes
	default:
		return r.Bytes
	}
}

// ValidID reports whether id has the form 20261227T004100Z-3fa94c01be27.
func ValidID(id string) bool { return matches(id, "99999999T999999Z-ffffffffffff") }

// Began returns the time in a recording's ID, or the zero time if that is malformed.
func Began(id string) time.Time {
	stamp, _, _ := strings.Cut(id, "-")
	began, _ := time.Parse("20060102T150405Z", stamp)
	return began
}

// ValidTag reports whether tag is eight hex digits.
func ValidTag(tag string) bool { return matches(tag, "ffffffff") }

// ValidHolder reports whether the holder of a link is 16 hex digits.
func ValidHolder(holder string) bool { return matches(holder, "ffffffffffffffff") }

// matches compares text with a pattern in which 9 stands for a decimal digit and f for a hex digit.
func matches(text, pattern string) bool {
	if len(text) != len(pattern) {
		return false
	}
	for i := range len(pattern) {
		allowed := pattern[i : i+1]
		switch allowed {
		case "9":
			allowed = "0123456789"
		case "f":
			allowed = "0123456789abcdef"
		}
		if strings.IndexByte(allowed, text[i]) < 0 {
			return false
		}
	}
	return true
}
