package backup

import (
	"crypto/sha256"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

const version1 = `atoll backup 1
{"taken":"1970-01-01T00:00:00Z","domain":"meet.example.org","release":"v1","table":"dGFibGU=","notes":"e30=","later":1}
674fbaea8075a8109226193109915732d0e4568f5b07c92effed1840d853b6b5
`

func sample() *Backup {
	return &Backup{Taken: time.Unix(0, 0).UTC(), Domain: "meet.example.org", Release: "v1", Notes: []byte("{}")}
}

func writing(table string) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := io.WriteString(w, table)
		return err
	}
}

func encode(t *testing.T, b *Backup, table string) string {
	t.Helper()
	var file strings.Builder
	if err := b.Encode(&file, writing(table)); err != nil {
		t.Fatal(err)
	}
	return file.String()
}

func readAll(r *Reader, err error) (*Backup, string, error) {
	if err != nil {
		return nil, "", err
	}
	table, err := io.ReadAll(r)
	return &r.Backup, string(table), err
}

func read(file string) (*Backup, string, error) { return readAll(NewReader(strings.NewReader(file))) }

func wantContents(t *testing.T, file string, want *Backup, wantTable string) {
	t.Helper()
	got, table, err := read(file)
	if err != nil || table != wantTable || !cmp.Equal(want, got) {
		t.Errorf("%.80q: got %+v with a table of %d bytes, %v", file, got, len(table), err)
	}
}

func TestReadsVersion1(t *testing.T) { wantContents(t, version1, sample(), "table") }

// Earlier releases take the file byte for byte.
func TestWritesVersion1(t *testing.T) {
	const lines = "atoll backup 1\n" + `{"taken":"1970-01-01T00:00:00Z","domain":"meet.example.org","release":"v1",` +
		`"secrets":null,"table":"dGFibGU=","notes":"e30="}` + "\n"
	if got := encode(t, sample(), "table"); got != fmt.Sprintf("%s%x\n", lines, sha256.Sum256([]byte(lines))) {
		t.Error(got)
	}
}

func TestTableMayEndAnywhereInTheBuffer(t *testing.T) {
	for extra := -4; extra <= 4; extra++ {
		table := strings.Repeat("x", bufferSize/4*3+extra)
		wantContents(t, encode(t, sample(), table), sample(), table)
	}
}

func TestRefusesEveryTruncationAndFlippedBit(t *testing.T) {
	for i := 1; i < len(version1)-1; i++ {
		if _, _, err := read(version1[:i]); err == nil || !strings.Contains(err.Error(), "truncated") {
			t.Errorf("%q: %v", version1[:i], err)
		}
		if version1[i] == '\n' {
			continue
		}
		flipped := []byte(version1)
		flipped[i] ^= 1
		_, _, err := read(string(flipped))
		if err == nil || i >= len(firstLine) && !strings.Contains(err.Error(), "damaged") {
			t.Errorf("%q: %v", flipped, err)
		}
	}
}

func TestRefusalNamesTheCause(t *testing.T) {
	for file, want := range map[string]string{
		"":                        "is empty",
		"\xff\xfe\r\x00\n\x00":    "is empty",
		"short":                   "not a file that",
		"atoll backup 2\n{}\n":    "use the release that wrote it",
		"atoll backup 1\n{}\n":    "no table",
		"\x1f\x8b\x08":            "gzip",
		"PK\x03\x04" + version1:   "zip archive",
		`{\rtf1 ` + version1:      "RTF",
		version1 + version1:       "more than one backup",
		version1[:103] + version1: "more than one backup",
		strings.Replace(version1, "meet", "meét", 1): "was changed",
	} {
		if _, _, err := read(file); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", file, err, want)
		}
	}
}
