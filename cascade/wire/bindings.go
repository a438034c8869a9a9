package wire

import "hash/crc32"

// Limits of Bindings.
const (
	MaxBindings       = 1024 // rules
	MaxBindingRegions = 64   // regions of one rule
)

// Bindings are the rules in the sender's settings that bind rooms to regions, in order. The frame replaces the previous one.
type Bindings struct {
	Rules []Binding // all of them, whose checksum the sender gossips
	Own   []Binding // those that are not the cluster's
}

// Binding restricts the rooms that match a pattern to a set of regions.
type Binding struct {
	Pattern string
	Regions []string
}

func (Bindings) room() string { return "" }

func (f *Bindings) fields(c *coder) {
	c.bindings(&f.Rules)
	c.bindings(&f.Own)
}

// BindingsSum returns the checksum of rules, which must be the same in all versions.
func BindingsSum(rules []Binding) uint32 {
	c := coder{buf: []byte{15}} // the type number of Bindings
	c.bindings(&rules)
	return crc32.ChecksumIEEE(c.buf)
}

func (c *coder) bindings(rules *[]Binding) {
	list(c, rules, MaxBindings, func(c *coder, b *Binding) {
		text(c, &b.Pattern, MaxRoom)
		array(c, &b.Regions, MaxBindingRegions, func(c *coder, region *string) { text(c, region, maxLabel) })
	})
}
