package stored

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base32"
	"fmt"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/registry/stored/causal"
)

// KeyKind says whom a key admits.
type KeyKind string

// The keys of a room. Guests need none: their link is the room's name.
const (
	HostKey   KeyKind = "host"
	ViewerKey KeyKind = "viewer"
	StreamKey KeyKind = "stream"
)

// hostKeyPrefix tells a host key from other bearer tokens. The room's ID and a hyphen follow.
const hostKeyPrefix = "host-"

var keyEncoding = base32.StdEncoding.WithPadding(base32.NoPadding)

// Generations number the keys. A generation is the time of the last revocation in Unix milliseconds, so that revocations on both sides of a
// partition do not give the same key.
type Generations struct {
	Host   int64 `json:"gh,omitempty"`
	Viewer int64 `json:"gv,omitempty"`
	Stream int64 `json:"gs,omitempty"`
}

// generationKeys are those in [Room].Versions.
var generationKeys = map[KeyKind]string{HostKey: "gh", ViewerKey: "gv", StreamKey: "gs"}

// Max returns the later of each generation.
func (g Generations) Max(o Generations) Generations {
	return Generations{max(g.Host, o.Host), max(g.Viewer, o.Viewer), max(g.Stream, o.Stream)}
}

func (g *Generations) of(kind KeyKind) *int64 {
	switch kind {
	case HostKey:
		return &g.Host
	case ViewerKey:
		return &g.Viewer
	default:
		return &g.Stream
	}
}

// Revoke returns the room with a new key of a kind.
func (r Room) Revoke(now time.Time, kind KeyKind) Room {
	g := r.of(kind)
	*g = causal.NextGeneration(now, *g)
	return r
}

// Key returns the current key of a kind.
func (r Room) Key(kind KeyKind) string { return r.KeyAt(kind, *r.of(kind)) }

// KeyAt returns the key of a generation: the first 128 bits of an HMAC-SHA-256 under the room's seed, in base32.
func (r Room) KeyAt(kind KeyKind, generation int64) string {
	mac := hmac.New(sha256.New, r.Seed)
	mac.Write(fmt.Appendf(nil, "%s %s %d", kind, r.ID, generation))
	key := keyEncoding.EncodeToString(mac.Sum(nil)[:16])
	if kind == HostKey {
		return hostKeyPrefix + r.ID + "-" + key
	}
	return key
}

// IsHostKey reports, in constant time, whether a text is the room's current host key.
func (r Room) IsHostKey(text string) bool {
	return text != "" && len(r.Seed) == seedBytes && hmac.Equal([]byte(text), []byte(r.Key(HostKey)))
}

// HostKeyRoom returns the ID of the room that a text claims to be a host key of, or "".
func HostKeyRoom(text string) string {
	rest, isKey := strings.CutPrefix(text, hostKeyPrefix)
	if id, _, _ := strings.Cut(rest, "-"); isKey {
		return id
	}
	return ""
}
