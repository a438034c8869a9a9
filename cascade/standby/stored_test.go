package standby

import "testing"

// A record shrinks once its client has acknowledged the stanzas of its join, and then varies a little.
func TestSpliceKeepsLittleSpareCapacity(t *testing.T) {
	b := splice(splice(nil, 0, make([]byte, 5000)), 1000, make([]byte, 2000))
	if cap(b) > 3100 {
		t.Errorf("3000 bytes keep a buffer of %d", cap(b))
	}
	if smaller := splice(b, 1000, make([]byte, 1600)); &smaller[0] != &b[0] {
		t.Error("a value that has shrunk by 400 bytes has moved")
	}
}
