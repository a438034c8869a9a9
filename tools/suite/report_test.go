package main

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestReportShowsOnlyWhatDidNotPass(t *testing.T) {
	const events = `go: a warning
{"Action":"build-output","Output":"syntax error\n"}
{"Action":"output","Package":"a","Test":"TestA/good","Output":"noise\n"}
{"Action":"pass","Package":"a","Test":"TestA/good","Time":"2026-01-01T00:00:00Z"}
{"Action":"output","Package":"a","Test":"TestA","Output":"=== RUN TestA\n"}
{"Action":"output","Package":"a","Test":"TestA","Output":"got 1, want 2\n"}
{"Action":"fail","Package":"a","Test":"TestA","Time":"2026-01-01T00:00:10Z"}
{"Action":"output","Package":"a","Test":"TestHangs","Output":"panic: test timed out\n"}
{"Action":"fail","Package":"a","Elapsed":2,"Time":"2026-01-01T00:00:19Z"}
{"Action":"pass","Package":"b","Test":"TestB"}
{"Action":"skip","Package":"b","Test":"TestC"}
{"Action":"pass","Package":"b","Elapsed":7}
{"Action":"output","Package":"c","Output":"ok  \tc\t(cached)\n"}
{"Action":"pass","Package":"c"}
{"Action":"skip","Package":"without tests"}
`
	const want = `go: a warning
syntax error
... 0 tests passed, 1 failed, 0 skipped; 0 packages, 0 of them cached
got 1, want 2
panic: test timed out
1 tests passed, 1 failed, 1 skipped; 3 packages, 1 of them cached
slow     7 s  b
FAIL     2 s  a
`
	var out strings.Builder
	if err := report(&out, strings.NewReader(events)); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, out.String()); diff != "" {
		t.Error(diff)
	}
}
