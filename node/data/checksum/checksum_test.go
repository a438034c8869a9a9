package checksum

import (
	"slices"
	"testing"
)

func TestNoFlippedBitChangesTheValue(t *testing.T) {
	type record struct{ Year int }
	text, err := Marshal(record{2026})
	if err != nil {
		t.Fatal(err)
	}
	for _, intact := range []string{string(text), `{"Year":2026}`} {
		var r record
		if err := Unmarshal([]byte(intact), &r); err != nil || r.Year != 2026 {
			t.Errorf("%s: got %v, %v", intact, r, err)
		}
	}
	for bit := range 8 * len(text) {
		damaged := slices.Clone(text)
		damaged[bit/8] ^= 1 << (bit % 8)
		var r record
		if Unmarshal(damaged, &r) == nil && r.Year != 2026 {
			t.Errorf("%s is accepted", damaged)
		}
	}
}
