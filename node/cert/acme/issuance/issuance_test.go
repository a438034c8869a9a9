package issuance

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

const (
	domain = "meet.example.org"
	testCA = "https://authority.example/directory"
	day    = 24 * time.Hour
)

var start = time.Date(2026, 8, 1, 12, 0, 0, 0, time.UTC)

// threeNodes returns nodes that started a minute apart.
func threeNodes() []Node {
	var all []Node
	for i, name := range []identity.Name{"a", "b", "c"} {
		all = append(all, Node{Name: name, Started: start.Add(time.Duration(i) * time.Minute), DirectoryHash: HashDirectory(testCA), DNS: true})
	}
	return all
}

func issued(at time.Time, names ...string) Certificate {
	return Certificate{Directory: testCA, Names: names, NotBefore: at, NotAfter: at.Add(90 * day)}
}

func TestNext(t *testing.T) {
	wildcard := []string{domain, "*." + domain}
	whole := issued(start, wildcard...)
	done := Order{By: "a", Directory: testCA, Began: start, Ended: start.Add(time.Minute)}
	hosts := func(v *View) { v.Nodes[0].Host, v.Nodes[1].Host = "eu.example.org", "us."+domain }
	all := []string{domain, "*." + domain, "eu.example.org"}
	noon := start.Add(30 * day)
	failed := func(failures int) Order {
		return Order{By: "a", Directory: testCA, Began: noon.Add(-time.Minute), Ended: noon, Failures: failures}
	}
	short := func(left, life time.Duration) Certificate {
		return Certificate{Directory: testCA, Names: wildcard, NotBefore: noon.Add(left - life), NotAfter: noon.Add(left)}
	}
	for name, c := range map[string]struct {
		change func(v *View)
		c      Certificate
		o      Order
		want   Plan
	}{
		"the first one":         {nil, Certificate{}, Order{}, Plan{By: "a", Names: wildcard, At: start.Add(startupDelay)}},
		"30 days before expiry": {nil, whole, done, Plan{By: "a", Names: wildcard, At: start.Add(60 * day)}},
		"the CA revokes it": {nil, func() Certificate {
			c := whole
			c.SuggestedRenewal = noon
			return c
		}(), done, Plan{By: "a", Names: wildcard, At: noon}},
		"no node orders": {func(v *View) { v.Nodes = []Node{{Name: "a"}} }, Certificate{}, Order{}, Plan{}},
		"without DNS":    {func(v *View) { v.Nodes = []Node{{Name: "a", DirectoryHash: 1}} }, Certificate{}, Order{}, Plan{By: "a", Names: []string{domain}, At: start.Add(startupDelay)}},
		"names of their own": {func(v *View) {
			v.Nodes = []Node{{Name: "a", DirectoryHash: 1, Host: "z.example"}, {Name: "b", Host: "b.example"}, {Name: "c", Host: domain}}
		}, Certificate{}, Order{}, Plan{By: "a", Names: []string{domain, "b.example", "z.example"}, At: start.Add(startupDelay)}},
		"DNS and names of their own":         {hosts, Certificate{}, Order{}, Plan{By: "a", Names: all, At: start.Add(startupDelay)}},
		"a host fails":                       {hosts, Certificate{}, failed(1), Plan{By: "b", Names: wildcard, At: noon.Add(time.Minute)}},
		"a host and the wildcard fail":       {hosts, Certificate{}, failed(2), Plan{By: "c", Names: []string{domain}, At: noon.Add(15 * time.Minute)}},
		"a host fails, the wildcard is due":  {hosts, issued(noon.Add(-60*day), wildcard...), failed(1), Plan{By: "b", Names: wildcard, At: noon.Add(time.Minute)}},
		"a due wildcard is not given up":     {hosts, issued(noon.Add(-60*day), wildcard...), failed(2), Plan{By: "c", Names: all, At: noon.Add(15 * time.Minute)}},
		"a host fails, the wildcard is new":  {hosts, issued(start, domain), failed(1), Plan{By: "b", Names: wildcard, At: noon.Add(time.Minute)}},
		"a lifetime of six days":             {nil, short(6*day, 6*day), done, Plan{By: "a", Names: wildcard, At: noon.Add(3 * day)}},
		"a lifetime of a day, many failures": {nil, short(8*time.Hour, day), failed(6), Plan{By: "a", Names: wildcard, At: noon.Add(time.Hour)}},
		"the wildcard is unobtainable":       {nil, issued(start, domain), failed(1), Plan{By: "b", Names: wildcard, At: noon.Add(time.Minute)}},
		"unobtainable wildcard, renewal due": {nil, issued(noon.Add(-60*day), domain), failed(1), Plan{By: "b", Names: []string{domain}, At: noon.Add(time.Minute)}},
		"peers expected, not synced":         {func(v *View) { v.ExpectPeers = true }, Certificate{}, Order{}, Plan{By: "a", Names: wildcard, At: start.Add(unsyncedStartupDelay)}},
		"peers expected and synced":          {func(v *View) { v.ExpectPeers, v.Synced = true, true }, Certificate{}, Order{}, Plan{By: "a", Names: wildcard, At: start.Add(startupDelay)}},
		"the oldest one is dead":             {func(v *View) { v.Nodes = v.Nodes[1:] }, whole, done, Plan{By: "b", Names: wildcard, At: start.Add(60 * day)}},
		"the oldest one drains":              {func(v *View) { v.Nodes[0].Draining = true }, whole, done, Plan{By: "b", Names: wildcard, At: start.Add(60 * day)}},
		"DNS was added":                      {nil, issued(start, domain), done, Plan{By: "a", Names: wildcard, At: start.Add(time.Minute + reorderDelay)}},
		"DNS was removed":                    {func(v *View) { v.Nodes = []Node{{Name: "b", DirectoryHash: HashDirectory(testCA)}} }, whole, done, Plan{By: "b", Names: []string{domain}, At: start.Add(60 * day)}},
		"order in progress":                  {nil, Certificate{}, Order{By: "a", Began: noon}, Plan{By: "b", Names: []string{domain}, At: noon.Add(OrderTimeout + replicationGrace + time.Minute)}},
		"its node died":                      {func(v *View) { v.Nodes = v.Nodes[1:] }, whole, Order{By: "a", Began: noon}, Plan{By: "c", Names: wildcard, At: start.Add(60 * day)}},
		"its node died at the last one":      {func(v *View) { v.Nodes = v.Nodes[1:] }, whole, Order{By: "a", Began: start.Add(60 * day)}, Plan{By: "c", Names: wildcard, At: start.Add(60*day + time.Minute)}},
		"its node restarted":                 {func(v *View) { v.Nodes[0].Started = noon.Add(time.Second) }, Certificate{}, Order{By: "a", Began: noon}, Plan{By: "c", Names: []string{domain}, At: noon.Add(time.Minute)}},
		"one failure":                        {nil, Certificate{}, failed(1), Plan{By: "b", Names: []string{domain}, At: noon.Add(time.Minute)}},
		"two failures":                       {nil, Certificate{}, failed(2), Plan{By: "c", Names: wildcard, At: noon.Add(15 * time.Minute)}},
		"negative failure count":             {nil, Certificate{}, failed(-4), Plan{By: "a", Names: wildcard, At: noon.Add(reorderDelay)}},
		"many failures":                      {nil, Certificate{}, failed(60), Plan{By: "a", Names: wildcard, At: noon.Add(6 * time.Hour)}},
		"many failures and a restart":        {func(v *View) { v.Nodes[2].Started = noon.Add(time.Second) }, Certificate{}, failed(60), Plan{By: "a", Names: wildcard, At: noon.Add(MaxBackoffAfterRestart)}},
		"many failures and new settings":     {func(v *View) { v.Reconfigured = noon.Add(time.Second) }, Certificate{}, failed(60), Plan{By: "a", Names: wildcard, At: noon.Add(MaxBackoffAfterRestart)}},
		"Retry-After": {func(v *View) { v.Nodes[2].Started = noon.Add(time.Second) }, Certificate{}, func() Order {
			o := failed(1)
			o.RetryAfter = noon.Add(2 * day)
			return o
		}(), Plan{By: "b", Names: []string{domain}, At: noon.Add(2 * day)}},
		"Retry-After of another CA":        {nil, Certificate{}, Order{Directory: "other", Ended: noon, Failures: 2, RetryAfter: noon.Add(day)}, Plan{By: "c", Names: wildcard, At: noon.Add(15 * time.Minute)}},
		"Retry-After of years":             {nil, Certificate{}, Order{Directory: testCA, Ended: noon, Failures: 2, RetryAfter: noon.Add(900 * day)}, Plan{By: "c", Names: wildcard, At: noon.Add(7 * day)}},
		"this node's clock was ahead":      {func(v *View) { v.Self = "c" }, whole, Order{By: "c", Ended: noon.Add(365 * day), Failures: 1}, Plan{By: "c", Names: wildcard, At: start.Add(60 * day)}},
		"this node's clock may be behind":  {func(v *View) { v.Self = "a" }, Certificate{}, Order{By: "c", Ended: noon.Add(365 * day), Failures: 3}, Plan{By: "a", Names: []string{domain}, At: noon.Add(365*day + time.Hour)}},
		"a dead node's clock was ahead":    {nil, whole, Order{Began: noon.Add(365 * day), Ended: noon.Add(365 * day), Failures: 1}, Plan{By: "a", Names: wildcard, At: start.Add(60 * day)}},
		"a name fails weeks before expiry": {nil, issued(noon.Add(-70*day), wildcard...), failed(1), Plan{By: "b", Names: wildcard, At: noon.Add(time.Minute)}},
		"a name fails a day before expiry": {nil, issued(noon.Add(-89*day), wildcard...), failed(1), Plan{By: "b", Names: []string{domain}, At: noon.Add(time.Minute)}},
		"the domain changed":               {nil, issued(start, "old.example"), failed(1), Plan{By: "b", Names: []string{domain}, At: noon.Add(time.Minute)}},
		"one node uses another CA":         {func(v *View) { v.Nodes[0].DirectoryHash = 7 }, whole, done, Plan{By: "a", Names: wildcard, At: start.Add(60 * day)}},
		"all nodes use another CA": {func(v *View) {
			for i := range v.Nodes {
				v.Nodes[i].DirectoryHash = 7
			}
		}, whole, done, Plan{By: "a", Names: wildcard, At: start.Add(time.Minute + reorderDelay)}},
	} {
		t.Run(name, func(t *testing.T) {
			v := View{Now: start.Add(60 * day), Domain: domain, Nodes: threeNodes(), Started: start}
			if c.change != nil {
				c.change(&v)
			}
			got := Next(v, c.c, c.o)
			if got.By != c.want.By || !slices.Equal(got.Names, c.want.Names) || !got.At.Equal(c.want.At) {
				t.Errorf("%+v, want %+v", got, c.want)
			}
		})
	}
}

// TestTwoYears simulates clusters hour by hour while nodes die and restart, also all at once, and the CA is down for
// days. Every second cluster has no DNS delegation, and so gets no wildcard.
func TestTwoYears(t *testing.T) {
	for seed := range uint64(10) {
		simulate(t, rand.New(rand.NewPCG(seed, 0)), seed%2 == 0)
	}
}

func simulate(t *testing.T, chance *rand.Rand, delegated bool) {
	nodes, up := threeNodes(), []bool{true, true, true}
	live := func() (all []Node) {
		for i, n := range nodes {
			if up[i] {
				all = append(all, n)
			}
		}
		return all
	}
	kill := func(i int) { up[i] = len(live()) == 1 }
	var c Certificate
	var o Order
	var orders []time.Time
	downUntil := start // the CA is down until then
	for now := start; now.Before(start.Add(2 * 365 * day)); now = now.Add(time.Hour) {
		switch chance.IntN(400) {
		case 0:
			kill(chance.IntN(3))
		case 1:
			if now.After(downUntil.Add(60 * day)) {
				downUntil = now.Add(time.Duration(1+chance.IntN(20)) * day)
			}
		case 2, 3:
			for i := range nodes {
				up[i], nodes[i].Started = true, now
			}
		}
		if !c.NotAfter.IsZero() && now.After(c.NotAfter) {
			t.Fatalf("the certificate expired: %v, %+v", now, o)
		}
		p := Next(View{Now: now, Domain: domain, Nodes: live(), Started: start}, c, o)
		if p.At.After(now) {
			continue
		}
		orders = append(orders, now)
		o = Order{By: p.By, Directory: testCA, Began: now, Failures: p.Failures}
		switch {
		case now.Before(downUntil), HasWildcard(p.Names) && !delegated:
			o.Ended, o.Failures = now.Add(time.Minute), o.Failures+1
		case chance.IntN(10) == 0:
			kill(slices.IndexFunc(nodes, func(n Node) bool { return n.Name == p.By }))
		default:
			o.Ended, o.Failures, c = now.Add(time.Minute), 0, issued(now, p.Names...)
		}
	}
	for i := range orders {
		if i >= 12 && orders[i].Sub(orders[i-12]) < 11*time.Hour {
			t.Fatalf("too many orders: %v", orders[i-12:i+1])
		}
	}
	if lacks(c, []string{domain}) || lacks(c, []string{"*." + domain}) == delegated {
		t.Errorf("delegated %v, a certificate for %v", delegated, c.Names)
	}
	if len(orders) < 12 {
		t.Errorf("only %d orders in two years", len(orders))
	}
}

func TestRemedy(t *testing.T) {
	mixed := []string{domain, "*." + domain, "eu.example.org"}
	for want, o := range map[string]Order{
		`CAA 0 issue "ca.example"`: {Problem: "caa", Names: mixed[:1], CAA: []string{"ca.example"}},
		"its documentation gives":  {Problem: "caa", Names: mixed[:1]},
		"issuewild":                {Problem: "caa", Names: mixed},
		"for UDP and TCP; point the records of eu.example.org at": {Problem: "connection", Names: mixed},
	} {
		o.Directory = testCA
		if got := o.Remedy(); !strings.Contains(got, want) || strings.Contains(got, CAName(testCA)) {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
