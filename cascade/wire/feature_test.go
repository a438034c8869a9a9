package wire

import (
	"strings"
	"testing"
)

var sampleFeature = Feature{Room: "r", Name: "dice", Payload: []byte{6}}

func TestFeatureEncoding(t *testing.T) {
	const want = "\x5e\x01r\x04dice\x01\x06"
	if got := Append(nil, sampleFeature, Version); string(got) != want {
		t.Errorf("%x, want %x", got, want)
	}
}

func TestFeatureLimits(t *testing.T) {
	if err := Valid(Feature{Room: "r", Name: "dice", Payload: make([]byte, MaxPayload)}); err != nil {
		t.Error(err)
	}
	for name, f := range map[string]Feature{
		"no room":       {Name: "dice"},
		"no name":       {Room: "r"},
		"long name":     {Room: "r", Name: strings.Repeat("n", maxLabel+1)},
		"large payload": {Room: "r", Name: "dice", Payload: make([]byte, MaxPayload+1)},
	} {
		if Valid(f) == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}
