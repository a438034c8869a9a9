package stored

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"time"
)

// A seed that replaces another is stampMark, its stamp in four bytes, and 88 random bits. So seeds have their order
// without a field that a release could drop, at the length that every release demands.
const (
	stampMark = 0xa7
	stampEnd  = 5
)

// SeedStamp rises with each [Room.RevokeAll]. It is the time of that in Unix seconds, unless a clock was ahead.
func (r Room) SeedStamp() uint32 {
	if len(r.Seed) != seedBytes || r.Seed[0] != stampMark {
		return 0
	}
	return binary.BigEndian.Uint32(r.Seed[1:stampEnd])
}

// HasNewSeed reports whether [Room.RevokeAll] was applied. The first seed of an old room may look stamped by chance.
func (r Room) HasNewSeed() bool { return r.SeedStamp() != 0 && min(r.Host, r.Viewer, r.Stream) != 0 }

// RevokeAll returns the room with a new seed. The generations rise too, so no link revives with the old seed.
func (r Room) RevokeAll(now time.Time, random Entropy) Room {
	stamp := max(uint32(now.Unix()), r.SeedStamp()+1)
	r.Seed = append(binary.BigEndian.AppendUint32([]byte{stampMark}, stamp), random[:seedBytes-stampEnd]...)
	return r.Revoke(now, HostKey).Revoke(now, ViewerKey).Revoke(now, StreamKey)
}

// firstSeed returns a seed without a stamp.
func firstSeed(random Entropy) []byte {
	seed := random[idRandomBytes:]
	if seed[0] == stampMark {
		seed[0] = 0
	}
	return seed
}

func laterSeed(a, b Room) []byte {
	if cmp.Or(cmp.Compare(a.SeedStamp(), b.SeedStamp()), bytes.Compare(a.Seed, b.Seed)) > 0 {
		return a.Seed
	}
	return b.Seed
}
