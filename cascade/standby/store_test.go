package standby

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

const (
	nodeA = identity.Name("aaaaaaaaaa")
	nodeB = identity.Name("bbbbbbbbbb")
	nodeC = identity.Name("cccccccccc")
	nodeD = identity.Name("dddddddddd")
)

var start = time.Date(2026, 11, 29, 12, 0, 0, 0, time.UTC)

// tokenOf returns the nth token issued by a node.
func tokenOf(node identity.Name, n int) session.Token {
	t, ok := session.ParseToken(fmt.Sprintf("%s-%016d%032d", node, n, n+1000))
	if !ok {
		panic("not a token")
	}
	return t
}

func singlePart(t session.Token, value string) wire.StandbyRecord {
	return wire.StandbyRecord{Token: t.String(), Parts: 1, Value: []byte(value)}
}

func put(k *Store, now time.Time, from identity.Name, f wire.StandbyRecord) error {
	_, _, err := k.Put(now, from, f)
	return err
}

func nobody(identity.Name) bool { return false }

func forged(t session.Token) session.Token {
	t.Secret = strings.Repeat("x", session.SecretLength)
	return t
}

func TestDeltaLeavesNoCopy(t *testing.T) {
	before, after := []byte("one key and its counters"), []byte("two keys and their counters")
	valid := appendDelta(nil, before, after)
	for name, delta := range map[string][]byte{"valid": valid, "truncated": append(bytes.Clone(valid), 0x80)} {
		k, token := NewStore(Limits{}), tokenOf(nodeA, 1).String()
		ack, _, err := k.Put(start, nodeA, wire.StandbyRecord{Token: token, Parts: 1, Value: bytes.Clone(before)})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := k.ApplyDelta(start, nodeA, wire.StandbyDelta{Token: token, Base: ack.Sum, Delta: delta}); (err == nil) != (name == "valid") {
			t.Errorf("%s delta: %v", name, err)
		}
		if k.scratch != [len(k.scratch)]byte{} {
			t.Errorf("a %s delta leaves a part of the value behind", name)
		}
	}
}

func TestRecordIsFoundAndTakenOnce(t *testing.T) {
	k := NewStore(Limits{})
	token := tokenOf(nodeA, 1)
	first := []byte("first")
	if err := put(k, start, nodeA, wire.StandbyRecord{Token: token.String(), Parts: 1, Value: first}); err != nil {
		t.Fatal(err)
	}
	second := []byte("second")
	if err := put(k, start, nodeA, wire.StandbyRecord{Token: token.String(), Parts: 1, Value: second}); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(first, make([]byte, len(first))) {
		t.Error("the replaced value was not wiped")
	}
	if holder, known, authentic := k.Find(token); holder != nodeA || !known || !authentic {
		t.Errorf("found %s %v %v", holder, known, authentic)
	}
	if _, known, authentic := k.Find(forged(token)); !known || authentic {
		t.Errorf("a forged token: known %v, proven %v", known, authentic)
	}
	if take(k, forged(token)) != nil {
		t.Error("a forged token takes the record")
	}
	if v := take(k, token); string(v) != "second" {
		t.Errorf("took %q", v)
	}
	if !bytes.Equal(second, make([]byte, len(second))) {
		t.Error("the taken value was not wiped")
	}
	if take(k, token) != nil {
		t.Error("taken twice")
	}
	if n, b := k.Len(); n != 0 || b != 0 {
		t.Errorf("%d records, %d bytes", n, b)
	}
}

func TestRecordComesInParts(t *testing.T) {
	k := NewStore(Limits{})
	token := tokenOf(nodeA, 1)
	part := func(i, of uint16, value string) {
		t.Helper()
		if err := put(k, start, nodeA, wire.StandbyRecord{Token: token.String(), Part: i, Parts: of, Value: []byte(value)}); err != nil {
			t.Fatal(err)
		}
	}
	part(0, 2, "a")
	if _, known, _ := k.Find(token); known {
		t.Error("half a record is found")
	}
	part(1, 2, "b")
	part(0, 3, "x")
	part(2, 3, "z") // one was lost
	if v := take(k, token); string(v) != "ab" {
		t.Errorf("took %q", v)
	}
}

func TestRecordEnds(t *testing.T) {
	k := NewStore(Limits{})
	for i := range 3 {
		if err := put(k, start, nodeA, singlePart(tokenOf(nodeA, i), "v")); err != nil {
			t.Fatal(err)
		}
	}
	k.Delete(nodeB, wire.StandbyDelete{Token: tokenOf(nodeA, 0).String()})
	k.Delete(nodeA, wire.StandbyDelete{Token: forged(tokenOf(nodeA, 0)).String()})
	k.Delete(nodeA, wire.StandbyDelete{Token: "nonsense"})
	if n, _ := k.Len(); n != 3 {
		t.Errorf("%d records: an unauthorised delete took effect", n)
	}
	k.Delete(nodeA, wire.StandbyDelete{Token: tokenOf(nodeA, 0).String()})
	_ = put(k, start.Add(RefreshInterval), nodeA, singlePart(tokenOf(nodeA, 1), "w"))
	k.Tick(start.Add(RecordTTL), nobody)
	if n, _ := k.Len(); n != 1 {
		t.Errorf("%d records are left, want the refreshed one", n)
	}
	k.Close()
	if n, b := k.Len(); n != 0 || b != 0 || len(k.perHolder) != 0 {
		t.Errorf("%d records, %d bytes, %v", n, b, k.perHolder)
	}
}

func TestRecordMovesWithItsHolder(t *testing.T) {
	k := NewStore(Limits{})
	token := tokenOf(nodeA, 1)
	_ = put(k, start, nodeA, singlePart(token, "old"))
	if put(k, start, nodeB, singlePart(forged(token), "forged")) == nil {
		t.Error("another session replaced the record")
	}
	_ = put(k, start, nodeB, singlePart(token, "new"))
	k.Delete(nodeA, wire.StandbyDelete{Token: token.String()}) // late
	if holder, _, _ := k.Find(token); holder != nodeB {
		t.Errorf("its holder is %q", holder)
	}
	if v := take(k, token); string(v) != "new" {
		t.Errorf("took %q", v)
	}
}

// Whatever is pushed, the limits per holder and in total hold, and the accounting is exact.
func TestStoreIsBounded(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		limits := Limits{RecordsPerHolder: 3, BytesPerHolder: 40, Records: 5, Bytes: 60}
		k := NewStore(limits)
		now := start
		nodes := []identity.Name{nodeA, nodeB, nodeC}
		t.Repeat(map[string]func(*rapid.T){
			"keep": func(t *rapid.T) {
				f := singlePart(tokenOf(nodeA, rapid.IntRange(0, 7).Draw(t, "token")), strings.Repeat("v", rapid.IntRange(0, 30).Draw(t, "bytes")))
				f.Parts = rapid.Uint16Range(1, 3).Draw(t, "parts")
				f.Part = rapid.Uint16Range(0, f.Parts-1).Draw(t, "part")
				if err := put(k, now, rapid.SampledFrom(nodes).Draw(t, "from"), f); err != nil && !errors.Is(err, ErrFull) {
					t.Fatal(err)
				}
			},
			"amend": func(t *rapid.T) {
				token := tokenOf(nodeA, rapid.IntRange(0, 7).Draw(t, "token"))
				f := wire.StandbyDelta{Token: token.String(), Delta: []byte{1, 0, 0}}
				if r := k.records[token.Address]; r != nil && r.value != nil {
					f.Base = r.sum
					f.Delta = appendDelta(nil, r.value, []byte(strings.Repeat("w", rapid.IntRange(0, 30).Draw(t, "bytes"))))
				}
				if _, err := k.ApplyDelta(now, rapid.SampledFrom(nodes).Draw(t, "from"), f); err != nil && !errors.Is(err, ErrFull) {
					t.Fatal(err)
				}
			},
			"wipe": func(t *rapid.T) {
				k.Delete(rapid.SampledFrom(nodes).Draw(t, "from"), wire.StandbyDelete{Token: tokenOf(nodeA, rapid.IntRange(0, 7).Draw(t, "token")).String()})
			},
			"take": func(t *rapid.T) { take(k, tokenOf(nodeA, rapid.IntRange(0, 7).Draw(t, "token"))) },
			"time": func(*rapid.T) { now = now.Add(30 * time.Second); k.Tick(now, nobody) },
			"": func(t *rapid.T) {
				var all usage
				each := make(map[identity.Name]usage)
				for _, r := range k.records {
					u := each[r.holder]
					each[r.holder] = usage{u.records + 1, u.bytes + r.size()}
					all = usage{all.records + 1, all.bytes + r.size()}
				}
				if all != k.total || all.records > limits.Records || all.bytes > limits.Bytes {
					t.Fatalf("all %+v, counted %+v", all, k.total)
				}
				for _, n := range nodes {
					if u := each[n]; u != k.perHolder[n] || u.records > limits.RecordsPerHolder || u.bytes > limits.BytesPerHolder {
						t.Fatalf("%s: %+v, counted %+v", n, u, k.perHolder[n])
					}
				}
			},
		})
	})
}

// A delta applies only if its holder, token and base match. The accounting stays exact, and the holder's limit applies.
func TestApplyDelta(t *testing.T) {
	token := tokenOf(nodeA, 1)
	change := func(base, next string) wire.StandbyDelta {
		return wire.StandbyDelta{Token: token.String(), Base: emptyChecksum.add([]byte(base)).sum(), Delta: appendDelta(nil, []byte(base), []byte(next))}
	}
	k := NewStore(Limits{BytesPerHolder: 10})
	_ = put(k, start, nodeA, singlePart(token, "value"))
	other := change("value", "stolen")
	other.Token = forged(token).String()
	for name, c := range map[string]struct {
		from identity.Name
		f    wire.StandbyDelta
	}{
		"of another node":  {nodeB, change("value", "stolen")},
		"of another token": {nodeA, other},
		"of another value": {nodeA, change("eulav", "stolen")},
	} {
		if answer, err := k.ApplyDelta(start, c.from, c.f); err != nil || answer.Sum != 0 {
			t.Errorf("a change %s: sum %x, %v", name, answer.Sum, err)
		}
	}
	if answer, err := k.ApplyDelta(start, nodeA, change("value", "values")); err != nil || answer.Sum != emptyChecksum.add([]byte("values")).sum() {
		t.Errorf("sum %x, %v", answer.Sum, err)
	}
	if n, bytes := k.Len(); n != 1 || bytes != len("values") {
		t.Errorf("%d records of %d bytes are counted", n, bytes)
	}
	if _, err := k.ApplyDelta(start, nodeA, change("values", "too many values")); !errors.Is(err, ErrFull) {
		t.Errorf("above the limit: %v", err)
	}
	if n, bytes := k.Len(); n != 0 || bytes != 0 {
		t.Errorf("%d records of %d bytes are left", n, bytes)
	}
}

// A live holder that cannot refresh its record advances its counters beyond the reach of a jump.
func TestStaleRecordExpires(t *testing.T) {
	k := NewStore(Limits{})
	for n, holder := range []identity.Name{nodeA, nodeB} {
		_ = put(k, start, holder, singlePart(tokenOf(nodeA, n), "v"))
	}
	lives := func(n identity.Name) bool { return n == nodeA }
	k.Tick(start.Add(maxRecordAge-time.Second), lives)
	if n, _ := k.Len(); n != 2 {
		t.Errorf("%d records before they are stale", n)
	}
	k.Tick(start.Add(maxRecordAge), lives)
	if _, known, _ := k.Find(tokenOf(nodeA, 0)); known {
		t.Error("the stale record of a live holder was kept")
	}
	if _, known, _ := k.Find(tokenOf(nodeA, 1)); !known {
		t.Error("the record of a dead holder is not kept")
	}
}

func TestRedirects(t *testing.T) {
	redirects := NewRedirects()
	redirects.Set("first", nodeA)
	redirects.Set("first", nodeB)
	for i := range maxRedirects - 1 {
		redirects.Set(fmt.Sprint(i), nodeC)
	}
	if got := redirects.Lookup("first"); got != nodeB {
		t.Errorf("first went to %q", got)
	}
	redirects.Set("one more", nodeC)
	if got := redirects.Lookup("first"); got != "" || len(redirects.to) != maxRedirects || len(redirects.order) != maxRedirects {
		t.Errorf("first went to %q, %d are known", got, len(redirects.to))
	}
	redirects.Clear("one more")
	if got := redirects.Lookup("one more"); got != "" {
		t.Errorf("a cleared session redirects to %q", got)
	}
	if got := redirects.Lookup("never here"); got != "" {
		t.Errorf("an unknown session redirects to %q", got)
	}
}

// take borrows a record and confirms its adoption.
func take(k *Store, t session.Token) []byte {
	value, _ := k.Lend(t, nodeB)
	k.Settle(t, nodeB)
	return value
}

func TestRecordStaysUntilItsBorrowerSettles(t *testing.T) {
	k, token := NewStore(Limits{}), tokenOf(nodeA, 0)
	push := func(from identity.Name) {
		if err := put(k, start, from, wire.StandbyRecord{Token: token.String(), Parts: 1, Value: []byte("value")}); err != nil {
			t.Fatal(err)
		}
	}
	push(nodeA)
	k.Settle(token, "")
	for want := range 2 {
		if value, loans := k.Lend(token, nodeB); string(value) != "value" || loans != want {
			t.Errorf("lent %q after %d loans, want %d", value, loans, want)
		}
		k.Settle(token, nodeA)
		k.Settle(forged(token), nodeB)
		push(nodeA) // a holder that only stalled
	}
	push(nodeB)
	k.Settle(token, nodeB)
	if value, loans := k.Lend(token, nodeA); value == nil || loans != 0 {
		t.Errorf("the new holder's record: %q after %d loans", value, loans)
	}
}

func TestLentRecordTakesDeltasOnlyAfterAFullValue(t *testing.T) {
	k, token := NewStore(Limits{}), tokenOf(nodeA, 1)
	c := NewReplicator(token.String())
	for n, want := range []bool{true, false, true, true} {
		answer, _ := deliver(t, k, start, c.Push(start, NewPrefix(nil), []byte{byte(n)}))
		if got := c.HandleAck(answer.Sum); got != want {
			t.Errorf("value %d is acknowledged: %t", n, got)
		}
		if n == 0 {
			k.Lend(token, nodeB)
		}
	}
}
