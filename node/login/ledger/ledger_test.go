package ledger

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// node is a ledger with its file. Lines are written as name:rest, comments begin with #.
type node struct {
	ledger Ledger
	lines  []Line
	keys   []Key
}

func parse(text string) []Line {
	var lines []Line
	for word := range strings.FieldsSeq(text) {
		name, _, _ := strings.Cut(word, ":")
		switch word[0] {
		case '#':
			name = ""
		case '-':
			name, word = "", Marker(word[1:])
		}
		lines = append(lines, Line{name, word})
	}
	return lines
}

func newNode(text string, now int64) *node {
	n := &node{ledger: Ledger{}}
	n.apply(Edit{Lines: parse(text), First: true}, now)
	return n
}

func (n *node) apply(e Edit, now int64) Outcome {
	e.Before = n.keys
	outcome := n.ledger.Apply(e, time.UnixMilli(now))
	n.lines, n.keys = e.Lines, outcome.Keys
	return outcome
}

func (n *node) edit(text string, now int64) { n.apply(Edit{Lines: parse(text)}, now) }

func (n *node) mergeFrom(other *node) {
	n.ledger.Merge(other.ledger)
	n.rewrite()
}

func (n *node) rewrite() {
	n.lines = parse(n.String())
	n.keys = Keys(n.lines)
}

func (n *node) String() string {
	return strings.Join(slices.Sorted(maps.Values(n.ledger.Accounts())), " ")
}

func TestEdits(t *testing.T) {
	const all = "a:1 b:11 c:1 d:11"
	for name, c := range map[string]struct {
		text string
		edit Edit
		want string
	}{
		"added and changed":        {"a:2 b:11 c:1 d:11 e:1", Edit{}, "a:2 b:11 c:1 d:11 e:1"},
		"reordered":                {"d:11 #x c:1 b:11 a:1", Edit{}, all},
		"inner lines deleted":      {"d:11", Edit{}, "d:11"},
		"last line deleted":        {"a:1 b:11 c:1", Edit{}, "a:1 b:11 c:1"},
		"last lines marked":        {"a:1 -d:11", Edit{}, "a:1"},
		"all marked":               {"-a:1 -b:11 -c:1 -d:11", Edit{}, ""},
		"emptied":                  {"", Edit{}, all},
		"only a comment":           {"#x", Edit{}, all},
		"cut between lines":        {"a:1 b:11", Edit{}, all},
		"cut in a line":            {"a:1 b:1", Edit{Unterminated: true}, all},
		"cut in the last line":     {"a:1 b:11 c:1 d:1", Edit{Unterminated: true}, all},
		"cut, with a removal":      {"b:11", Edit{}, "b:11 c:1 d:11"},
		"another file":             {"d:2 x:1", Edit{}, "a:1 b:11 c:1 d:2 x:1"},
		"backup with its time":     {"a:1 b:11 c:1", Edit{Older: true}, all},
		"backup with a dead line":  {"a:0 b:11 d:11 z:1", Edit{}, all},
		"older backup, dead lines": {"a:0 b:11 c:9 d:11 z:1", Edit{Older: true}, all},
		"older, but a real change": {"a:1 b:11 c:1 e:1", Edit{Older: true}, "a:1 b:11 c:1 e:1"},
		"line put back":            {all + " z:1", Edit{}, all + " z:1"},
		"change undone":            {"a:0 b:11 c:1 d:11", Edit{}, "a:0 b:11 c:1 d:11"},
		"managed, last deleted":    {"a:1", Edit{Managed: true}, "a:1"},
		"managed, emptied":         {"", Edit{Managed: true}, all},
	} {
		n := newNode("a:0 z:1 b:11", 1)
		n.edit(all, 2)
		c.edit.Lines = parse(c.text)
		n.apply(c.edit, 3)
		if n.String() != c.want {
			t.Errorf("%s: %q, want %q", name, n, c.want)
		}
	}
}

func TestCompleteFileAfterTruncatedOneStillRemoves(t *testing.T) {
	n := newNode("a:1 b:1 c:1", 1)
	if got := n.apply(Edit{}, 2); got.Kept != 3 || got.Removed != 0 {
		t.Errorf("%+v", got)
	}
	n.edit("a:1 c:1", 3)
	if n.String() != "a:1 c:1" {
		t.Errorf("%q", n)
	}
}

func TestConflicts(t *testing.T) {
	const start = "a:1 b:1"
	for name, c := range map[string]struct {
		early, late []string
		want        string
	}{
		"different accounts":        {[]string{"a:2 b:1 x:1"}, []string{"a:1 y:1"}, "a:2 x:1 y:1"},
		"later change":              {[]string{"a:2 b:1"}, []string{"a:3 b:1"}, "a:3 b:1"},
		"removal and later change":  {[]string{"b:1"}, []string{"a:2 b:1"}, "b:1"},
		"added again":               {[]string{"b:1", "a:5 b:1"}, []string{"b:1"}, "a:5 b:1"},
		"same name on both sides":   {[]string{"a:1 b:1 x:1"}, []string{"a:1 b:1 x:2"}, "a:1 b:1 x:1"},
		"namesake removed":          {[]string{"a:1 b:1 x:1"}, []string{"a:1 b:1 x:2", start}, "a:1 b:1 x:1"},
		"each replaced the other's": {[]string{"a:2 b:1", "a:3 b:1"}, []string{"a:3 b:1", "a:2 b:1"}, "a:2 b:1"},
	} {
		x, y := newNode(start, 1), newNode(start, 2)
		for i, text := range c.early {
			x.edit(text, int64(10+i))
		}
		for i, text := range c.late {
			y.edit(text, int64(20+i))
		}
		y.mergeFrom(x)
		x.mergeFrom(y)
		if x.String() != c.want || y.String() != c.want {
			t.Errorf("%s: %q and %q, want %q", name, x, y, c.want)
		}
	}
}

func TestRemovalErasesTheVerifierAtOtherNodes(t *testing.T) {
	x, y := newNode("a:1 b:1", 1), newNode("a:1 b:1", 2)
	x.edit("b:1", 10)
	y.edit("a:2 b:1", 20)
	y.mergeFrom(x)
	for _, r := range y.ledger {
		if r.Name == "a" && r.Text != "" {
			t.Errorf("the ledger keeps %+v", r)
		}
	}
}

// Nodes with arbitrary clocks edit, lose their files, join with stale copies and merge in any order. Every line is
// unique and names its account: name:account.version.
func TestNodesConverge(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		nodes := []*node{newNode("", 0), newNode("", 0), newNode("", 0)}
		made, removed, replaced := map[string]string{}, map[string]bool{}, map[string]bool{}
		accountOf := func(line string) string { return line[:strings.IndexByte(line, '.')] }
		var copies []string
		for step := range rapid.IntRange(1, 40).Draw(t, "steps") {
			n := rapid.SampledFrom(nodes).Draw(t, "node")
			now := rapid.Int64Range(0, 1000).Draw(t, "clock")
			name := rapid.SampledFrom([]string{"a", "b", "c", "d"}).Draw(t, "name")
			old, exists := n.ledger.Accounts()[name]
			rest := slices.DeleteFunc(slices.Clone(n.lines), func(l Line) bool { return l.Name == name })
			if rivals := n.ledger.diff(Edit{}).live[name]; len(rivals) > 1 {
				delete(made, name) // the model does not predict which of several accounts of one name ends
			}
			switch action := rapid.IntRange(0, 5).Draw(t, "action"); {
			case action <= 1:
				line := fmt.Sprintf("%s:%d.0", name, step)
				if exists {
					line, replaced[old] = fmt.Sprintf("%s.%d", accountOf(old), step), true
				} else {
					made[name] = accountOf(line)
				}
				n.apply(Edit{Lines: append(rest, Line{name, line})}, now)
				if got := n.ledger.Accounts()[name]; got != line {
					t.Fatalf("%s is in effect after %s was written", got, line)
				}
			case action == 2 && exists:
				n.apply(Edit{Lines: append(rest, Line{Text: Marker(old)})}, now)
				removed[accountOf(old)] = true
			case action == 3:
				before := n.String()
				n.apply(Edit{Lines: n.lines[:max(0, len(n.lines)-2)]}, now)
				if n.String() != before {
					t.Fatalf("a file that is cut off made %q of %q", n, before)
				}
			default:
				n.mergeFrom(rapid.SampledFrom(nodes).Draw(t, "from"))
			}
			n.rewrite()
			copies = append(copies, n.String())
		}
		settle := func() {
			for range 3 {
				for _, n := range nodes {
					for _, other := range rapid.Permutation(nodes).Draw(t, "order") {
						n.mergeFrom(other)
					}
				}
			}
			for _, n := range nodes {
				if !maps.Equal(n.ledger, nodes[0].ledger) {
					t.Fatalf("ledgers differ: %q and %q", n, nodes[0])
				}
			}
		}
		settle()
		nodes = append(nodes, newNode(rapid.SampledFrom(copies).Draw(t, "stale copy"), rapid.Int64Range(0, 2000).Draw(t, "clock")))
		settle()
		final := nodes[0].ledger.Accounts()
		for _, line := range final {
			if removed[accountOf(line)] || replaced[line] {
				t.Fatalf("%s came back", line)
			}
		}
		for name, account := range made {
			if !removed[account] && final[name] == "" {
				t.Fatalf("%s is lost", account)
			}
		}
	})
}

func TestDeadRecordsAreBounded(t *testing.T) {
	const maxDead = 10
	n, other := newNode("a:1", 1), Ledger{}
	for i := range maxDead + 1 {
		other[Key(fmt.Sprint(i))] = Record{Name: "x", Count: 2, Changed: int64(i)}
	}
	n.ledger.Merge(other)
	n.ledger.Prune(maxDead)
	if _, oldest := n.ledger["0"]; oldest || len(n.ledger) != maxDead+1 || n.String() != "a:1" {
		t.Errorf("%d records, accounts %q", len(n.ledger), n)
	}
}
