package checkpoint

import (
	"encoding/hex"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// The file has no version, so a change to the frame must keep it readable.
func TestFileIsStable(t *testing.T) {
	const golden = "0000002551021580808080808080808001808080d0a7c9e6cf0102000c02808080d0a7c9e6cf010107"
	now := time.UnixMilli(1_785_000_000_000)
	want := []wire.Checkpoint{
		{Meeting: 1 << 63, At: room.At(now), Phase: wire.Ended},
		{Meeting: 2, At: room.At(now), Phase: wire.Closed, Sum: 7},
	}
	var written, read Store
	for _, c := range want {
		written.Add(now, c)
	}
	contents := written.encode(now)
	if got := hex.EncodeToString(contents); got != golden {
		t.Fatalf("the format has changed: %s", got)
	}
	err := read.decode(now, contents)
	if got := read.Latest(now, maxCheckpoints); err != nil || !slices.Equal(got, want) {
		t.Errorf("%+v, %v", got, err)
	}
}
