package bosh

import (
	"bytes"
	"testing"
)

func FuzzRequest(f *testing.F) {
	f.Add([]byte(`<body rid='1' wait='60' hold='1' xmlns='` + nsBind + `'/>`))
	f.Add([]byte(`<body rid='2' sid='s' xmlns='` + nsBind + `'><a b='>'><![CDATA[</a>]]></a> <c/></body>`))
	f.Fuzz(func(t *testing.T, b []byte) {
		if h, err := ParseHeader(b); err == nil && (h.RID == 0 || h.RID > maxRID) {
			t.Errorf("rid %d", h.RID)
		}
		elements, _ := Split(b)
		again, err := Split(Response(elements))
		if err != nil || len(again) != len(elements) || !bytes.Equal(bytes.Join(again, nil), bytes.Join(elements, nil)) {
			t.Errorf("%q became %q: %v", elements, again, err)
		}
	})
}
