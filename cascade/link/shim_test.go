package link

import (
	"testing"

	"github.com/atoll-mesh/atoll/cascade/link/internal/repair"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

// Both ends of other tests run this code, so they would agree on any key and tag.
func TestKeyAndTagFollowTheVersion(t *testing.T) {
	for version, c := range map[uint16]struct {
		label    string
		newCodec func([repair.KeySize]byte) *repair.Codec
	}{
		12: {"EXPERIMENTAL atoll link repair", repair.NewCodec},
		13: {"EXPERIMENTAL atoll link stripe 0", repair.NewStripeCodec},
	} {
		meet(t, simnet.Link{Delay: ms}, version, func(t *testing.T, m *meeting) {
			l := m.from.e.peer(m.to.name()).up.Load()
			carrier, ok := l.media.(*repairedCarrier)
			if !ok {
				carrier = l.media.(*stripedCarrier).repairedCarrier
			}
			state := l.conn.ConnectionState().TLS
			key, err := shimKey(&state, c.label, m.from.name())
			if err != nil {
				t.Fatal(err)
			}
			out := &carrier.shim.out
			out.mu.Lock()
			defer out.mu.Unlock()
			_, authentic := c.newCodec(key).Parse(out.writer.codec.Append(nil, repair.Packet{Kind: repair.KindData}))
			if batches := out.writer.batch != nil; !authentic || batches != (version == 13) {
				t.Errorf("version %d: authentic %v, batches %v", version, authentic, batches)
			}
		})
	}
}
