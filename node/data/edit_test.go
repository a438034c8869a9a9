package data

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/tools/testfile"
)

func TestPatchLeavesOtherLinesInPlace(t *testing.T) {
	many := strings.Repeat("line\n", 1000)
	for _, c := range []struct{ old, text, want string }{
		{many + "ann a,b x\n" + many, many + "ann a x\n" + many, many + "ann a x  \n" + many},
		{"ann x\n" + many, "ann y\n" + many, "ann y\n" + many},
		{"ann\nbob\ncy\n", "ann\ncy\n", "ann\ncy    \n"},
		{"ann\nbob\n", "ann\n", "ann    \n"},
		{"ann\nbob", "ann\n#\n", "ann\n# \n"},
		{many, many + "new\n", many + "new\n"},
		{"a\n" + many, "longer\n" + many, "a\n" + many},
	} {
		path := filepath.Join(t.TempDir(), "file")
		testfile.Write(t, path, c.old)
		err := patch(path, []byte(c.text))
		if got, _ := os.ReadFile(path); string(got) != c.want || (err != nil) != (c.want == c.old) {
			t.Errorf("got %.30q, %v; want %.30q", got, err, c.want)
		}
	}
}
