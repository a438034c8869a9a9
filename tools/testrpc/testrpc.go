// Package testrpc tests the routes between nodes (node/mesh/rpc) without a network.
package testrpc

import (
	"bytes"
	"encoding/json"
	"errors"
	"testing"
)

// Golden checks that a message, as other nodes send it, decodes into a T and encodes to the same bytes. Never
// change a message: the last release still sends it.
func Golden[T any](t *testing.T, message string) {
	t.Helper()
	var value T
	var want bytes.Buffer
	if err := errors.Join(json.Unmarshal([]byte(message), &value), json.Compact(&want, []byte(message))); err != nil {
		t.Fatalf("%T: %v", value, err)
	}
	if got, err := json.Marshal(value); err != nil || !bytes.Equal(got, want.Bytes()) {
		t.Errorf("%T is encoded as %s, %v; want %s", value, got, err, &want)
	}
}
