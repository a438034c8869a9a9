package module

import (
	"maps"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// List is an immutable list of modules.
type List struct {
	Modules []Module
	// Schema declares the core fields and those of the modules.
	Schema *room.Schema
	// Breakout lists the modules of a breakout room.
	Breakout *List
}

// NewList returns a list. It panics when two modules declare the same field.
func NewList(modules ...Module) *List {
	var rules []room.Rule
	for _, m := range modules {
		rules = append(rules, m.Fields...)
	}
	schema := room.NewSchema(rules...)
	local := slices.DeleteFunc(slices.Clone(modules), func(m Module) bool { return m.Meeting })
	return &List{Modules: modules, Schema: schema, Breakout: &List{Modules: local, Schema: schema}}
}

// With returns a list that has further modules after those of l.
func (l *List) With(more ...Module) *List { return NewList(slices.Concat(l.Modules, more)...) }

// Each yields the modules in order.
func (l *List) Each(yield func(*Module) bool) {
	for i := range l.Modules {
		if !yield(&l.Modules[i]) {
			return
		}
	}
}

// JID returns the module's address below a domain, "" when it has none.
func (m *Module) JID(domain string) string {
	if m.Address == "" {
		return ""
	}
	return m.Address + "." + domain
}

// Owns reports whether a key of the room state belongs to the module.
func (m *Module) Owns(key string) bool { return Declares(m.Fields, key) }

// Watches reports whether Changed is called for a key.
func (m *Module) Watches(key string) bool { return m.Owns(key) || Declares(m.Reads, key) }

// IsConfirmed reports whether the module's clients are told of writes only when a second node has them.
func (m *Module) IsConfirmed() bool {
	return slices.ContainsFunc(m.Fields, func(f room.Rule) bool { return f.Confirmed })
}

// Declares reports whether a key of the room state belongs to one of the fields.
func Declares(fields []room.Rule, key string) bool {
	return slices.ContainsFunc(fields, func(f room.Rule) bool {
		return key == f.Key || strings.HasSuffix(f.Key, "/") && strings.HasPrefix(key, f.Key)
	})
}

// At returns the module with a JID, nil when there is none.
func (l *List) At(jid, domain string) *Module {
	label, host, _ := strings.Cut(jid, ".")
	for m := range l.Each {
		if m.Address != "" && strings.EqualFold(label, m.Address) && strings.EqualFold(host, domain) {
			return m
		}
	}
	return nil
}

// ForFocus returns the module that takes a stanza to the focus, nil when there is none.
func (l *List) ForFocus(st *stanza.Element) *Module {
	if st.Local != "iq" || st.Attr("type") != "set" {
		return nil
	}
	for m := range l.Each {
		if m.FocusRequest != "" && st.Child(m.FocusRequest, "*") != nil {
			return m
		}
	}
	return nil
}

// Owner returns the module that a key belongs to, nil for a core field or an unknown one.
func (l *List) Owner(key string) *Module {
	for m := range l.Each {
		if m.Owns(key) {
			return m
		}
	}
	return nil
}

// Settings returns the settings of all modules.
func (l *List) Settings() []Setting {
	var all []Setting
	for _, m := range l.Modules {
		all = append(all, m.Settings...)
	}
	return all
}

// ClientConfig returns the keys of all modules for config.js.
func (l *List) ClientConfig() map[string]any {
	all := make(map[string]any)
	for _, m := range l.Modules {
		maps.Copy(all, m.ClientConfig)
	}
	return all
}

// Configure returns the writes that a submitted configuration form asks for, or the first refusal.
func (l *List) Configure(r Room, form Form) (all []room.Write, _ *Refusal) {
	for m := range l.Each {
		if m.Configure != nil {
			writes, refusal := m.Configure(r, form)
			if refusal != nil {
				return nil, refusal
			}
			all = append(all, writes...)
		}
	}
	return all, nil
}

// Veto returns the first refusal of a join, or nil.
func (l *List) Veto(r Room, a Applicant) *Refusal { return l.veto(r, a, false) }

// VetoByLocks asks only the modules that are marked Lock.
func (l *List) VetoByLocks(r Room, a Applicant) *Refusal { return l.veto(r, a, true) }

func (l *List) veto(r Room, a Applicant, onlyLocks bool) *Refusal {
	for m := range l.Each {
		if m.Admit != nil && (m.Lock || !onlyLocks) {
			if refusal := m.Admit(r, a); refusal != nil {
				return refusal
			}
		}
	}
	return nil
}
