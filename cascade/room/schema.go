package room

import (
	"slices"
	"strings"
)

// Rule is what the store needs to know of a [Field]. The zero value is the rule for a key that no field declares,
// such as one of a later release: it is replicated by [SetWins] and restricts nothing.
type Rule struct {
	Key       string
	Confirmed bool

	merge      Merge
	expendable int
	combine    func(earlier, later string) string
	rank       func(text string) int
	restricts  func(text string) bool
}

// Restricts reports whether an encoded value limits who may be in the room or send to it.
func (r Rule) Restricts(text string) bool { return r.restricts != nil && r.restricts(text) }

// keeps reports whether a write leaves a register. A removal does so only where it can win over a concurrent value.
func (r Rule) keeps(text string) bool { return text != "" || r.merge != SetWins }

// resolve returns the value that wins among concurrent registers, which are in the order of their dots.
func (r Rule) resolve(registers []Register) string {
	if len(registers) == 0 {
		return ""
	}
	best := registers[0].Value
	for _, g := range registers[1:] {
		if r.combine != nil {
			best = r.combine(best, g.Value)
			continue
		}
		lead := 0
		if r.rank != nil {
			lead = r.rank(g.Value) - r.rank(best)
		}
		if lead > 0 || lead == 0 && r.merge != FirstWins {
			best = g.Value
		}
	}
	return best
}

// Schema is the set of fields that a node knows. It is immutable, so all rooms share one. A nil Schema has the core
// fields.
type Schema struct {
	rules       map[string]Rule
	restricting []string // keys, sorted
}

// NewSchema returns the core fields and further ones. It panics on a declaration that is wrong.
func NewSchema(more ...Rule) *Schema {
	s := &Schema{rules: make(map[string]Rule)}
	for _, rule := range append(coreRules(), more...) {
		family := strings.HasSuffix(rule.Key, "/")
		_, taken := s.rules[rule.Key]
		switch {
		case taken:
			panic("room: field " + rule.Key + " is declared twice")
		case rule.Key == "" || strings.Contains(strings.TrimSuffix(rule.Key, "/"), "/"):
			panic("room: field " + rule.Key + " has a malformed key")
		case family && rule.restricts != nil:
			panic("room: family " + rule.Key + " restricts")
		case rule.restricts != nil:
			s.restricting = append(s.restricting, rule.Key)
		}
		s.rules[rule.Key] = rule
	}
	slices.Sort(s.restricting)
	return s
}

func (s *Schema) orCore() *Schema {
	if s == nil {
		return coreSchema
	}
	return s
}

// Rule returns the rule for a key.
func (s *Schema) Rule(key string) Rule {
	if slash := strings.IndexByte(key, '/'); slash >= 0 {
		key = key[:slash+1]
	}
	return s.orCore().rules[key]
}

// Restricting returns the keys of the fields that can restrict, sorted. The caller must not change them.
func (s *Schema) Restricting() []string { return s.orCore().restricting }

func (s *Schema) restricts(key, value string) bool { return s.Rule(key).Restricts(value) }
