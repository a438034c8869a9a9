package edge

import (
	"errors"
	"net/netip"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/atoll-mesh/atoll/node/edge/ice"
)

func TestSharedConnAdmitsOnlyCheckedAddresses(t *testing.T) {
	e := listen(t)
	c := e.Share()
	defer func() { _ = c.Close() }()
	release := c.Claim(Credentials{Ufrag: "ours", Pwd: "password"})
	check := func(ufrag, pwd string) []byte {
		return stun.MustBuild(stun.BindingRequest, stun.TransactionID, stun.NewUsername(ufrag+":theirs"), stun.NewShortTermIntegrity(pwd), stun.Fingerprint).Raw
	}
	loopback := netip.MustParseAddr("127.0.0.1")
	from := func(port uint16) ice.CandidatePair {
		return ice.CandidatePair{Remote: netip.AddrPortFrom(loopback, port), Local: loopback}
	}
	want := func(what string, passes bool, data []byte, at ice.CandidatePair) {
		t.Helper()
		before := len(c.queue)
		newReader(e.shards[0]).demux(data, at, e.started, false)
		if got := len(c.queue) > before; got != passes {
			t.Errorf("%s passes: %v", what, got)
		}
	}
	media, valid := packet(nil, 1, 1), check("ours", "password")
	want("a check for another session", false, check("other", "password"), from(1))
	want("a check with another password", false, check("ours", "guess"), from(1))
	want("media before a check", false, media, from(1))
	if _, err := c.WriteToAddrPort(media, from(1).Remote); !errors.Is(err, ErrNoRoute) {
		t.Errorf("sending to a stranger: %v", err)
	}
	if s := e.Stats(); s.STUNUnknown != 2 || s.MediaRefused != 1 {
		t.Errorf("counted %+v", s)
	}
	want("a check", true, valid, from(1))
	want("media", true, media, from(1))
	want("media from another port", false, media, from(2))
	want("a check of another local address", false, valid, ice.CandidatePair{Remote: from(1).Remote, Local: loopback.Next()})
	for port := uint16(2); port <= maxClaimedAddresses+1; port++ {
		want("a check from a further address", port <= maxClaimedAddresses, valid, from(port))
	}
	release()
	want("media after the release", false, media, from(1))
	want("a check after the release", false, valid, from(1))
}

func TestSharedConnLimitsTheRateOfAClaim(t *testing.T) {
	e := listen(t)
	c := e.Share()
	defer func() { _ = c.Close() }()
	c.Claim(Credentials{Ufrag: "ours", Pwd: "password"})
	loopback := netip.MustParseAddr("127.0.0.1")
	from := ice.CandidatePair{Remote: netip.AddrPortFrom(loopback, 1), Local: loopback}
	now := e.started
	for _, kind := range []struct {
		name     string
		data     []byte
		min, max int // per second
	}{
		{"checks", stun.MustBuild(stun.BindingRequest, stun.TransactionID, stun.NewUsername("ours:theirs"), stun.NewShortTermIntegrity("password")).Raw, 100, 500},
		{"responses", stun.MustBuild(stun.BindingSuccess, stun.TransactionID).Raw, 100, 500},
		{"media", packet(nil, 1, 1), 10_000, 15_000},
	} {
		passed := 0
		for range 20_000 {
			now = now.Add(50 * time.Microsecond)
			newReader(e.shards[0]).demux(kind.data, from, now, false)
			if len(c.queue) > 0 {
				recycle((<-c.queue).data)
				passed++
			}
		}
		if passed < kind.min || passed > kind.max {
			t.Errorf("%d %s have passed in a second", passed, kind.name)
		}
	}
}
