package edge

import (
	"net/netip"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/atoll-mesh/atoll/node/edge/ice"
)

// The edge survives any datagram, from an unknown address or from a client.
func FuzzInput(f *testing.F) {
	e := listen(f)
	tr, _, up := connectDirectly(f, e, forwarder{})
	known := tr.ICESession().pairs[0].addrs
	unknown := ice.CandidatePair{Remote: netip.MustParseAddrPort("192.0.2.9:9"), Local: known.Local}
	protected, err := up.EncryptRTP(nil, packet(nil, 1, 1), nil)
	if err != nil {
		f.Fatal(err)
	}
	control, err := up.EncryptRTCP(nil, report(1), nil)
	if err != nil {
		f.Fatal(err)
	}
	check, err := stun.Build(stun.TransactionID, stun.BindingRequest, stun.NewUsername(tr.LocalCredentials().Ufrag+":x"),
		stun.NewShortTermIntegrity(tr.LocalCredentials().Pwd), stun.Fingerprint)
	if err != nil {
		f.Fatal(err)
	}
	for _, b := range [][]byte{
		protected, control, check.Raw,
		{},
		{0},
		{0x80},
		{0x80, 200},
		{22, 0xfe, 0xfd, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 1},
		{20, 0xfe, 0xfd, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 1},
	} {
		f.Add(b)
	}
	r := newReader(e.shards[0])
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, at := range []ice.CandidatePair{unknown, known} {
			r.demux(append([]byte(nil), b...), at, time.Unix(1, 0), len(b)%2 == 0)
			r.endBatch()
		}
		if r.findPair(unknown) != nil {
			t.Error("an unauthenticated address got a candidate pair")
		}
	})
}
