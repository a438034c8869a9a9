package session

import (
	"encoding/hex"
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/tools/testfile"
)

// The file is a value of the first release with every field set. Both directions must stay compatible, because a standby stores opaque
// values and hands them to any node.
func TestGolden(t *testing.T) {
	digits := testfile.Read(t, "testdata/version1.golden")
	then, err := hex.DecodeString(strings.TrimSpace(string(digits)))
	if err != nil {
		t.Fatal(err)
	}
	fields := testfile.Read(t, "testdata/version1.json")
	var want Participant
	if err := json.Unmarshal(fields, &want); err != nil {
		t.Fatal(err)
	}
	got, err := Decode(then)
	if diff := cmp.Diff(&want, got); err != nil || diff != "" {
		t.Errorf("the value decodes differently: %v %s", err, diff)
	}
	if diff := cmp.Diff(then, Encode(&want)); diff != "" {
		t.Errorf("the encoding has changed: %s", diff)
	}
}
