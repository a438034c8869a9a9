package link

import (
	"testing"

	"github.com/atoll-mesh/atoll/cascade/link/internal/repair"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

// Both ends of other tests run this code, so they would agree on any key and tag.
func TestKeyOfTheFirstStripe(t *testing.T) {
	meet(t, simnet.Link{Delay: ms}, func(t *testing.T, m *meeting) {
		l := m.from.e.peer(m.to.name()).up.Load()
		state := l.conn.ConnectionState().TLS
		key, err := shimKey(&state, "EXPERIMENTAL atoll link stripe 0", m.from.name())
		if err != nil {
			t.Fatal(err)
		}
		out := &l.media.shim.out
		out.mu.Lock()
		defer out.mu.Unlock()
		_, authentic := repair.NewCodec(key).Parse(out.writer.codec.Append(nil, repair.Packet{Kind: repair.KindData}))
		if !authentic {
			t.Error("the key has changed")
		}
	})
}
