package backup

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"
	"testing"
)

func wrap(text string, width int, lineEnd string) string {
	return string(bytes.Join(slices.Collect(slices.Chunk([]byte(text), width)), []byte(lineEnd)))
}

func TestSurvivesBeingCarried(t *testing.T) {
	b := sample()
	b.Domain = "bücher.example"
	b.Release = "v1 > “v0” 🪸"
	file := encode(t, b, "table")
	carried := []string{
		"\ufeff" + file,
		strings.TrimSpace(file),
		"\n\n" + file + "\n\n\x1a",
		"```text\n" + file + "```\n",
		"PS C:\\Jürgen> atoll backup 1.txt\nDefaulted container \"atoll\"\n" + file + "add@host:{~}$ atoll backup 2",
		strings.NewReplacer(`:"`, ":“", `"`, "”").Replace(file),
		wrap(file, 1, "\n"),
		wrap(file, 30, "\r\n> "),
		wrap(file, 7, "\u00a0\u200b\u202f\u2060\u2028\u00ad"),
	}
	for _, lineEnd := range []string{"\r\n", "\r", "\r\r\n", "\n\n", " \t\n    ", " ", ""} {
		carried = append(carried, strings.ReplaceAll(file, "\n", lineEnd))
	}
	for _, text := range carried {
		for _, saved := range inEveryEncoding(text) {
			wantContents(t, saved, b, "table")
			if !Detect(strings.NewReader(saved)) {
				t.Errorf("%q is not detected", saved)
			}
		}
	}
	wantContents(t, wrap(file, 9, "\xa0"), b, "table") // Windows-1252
}

func TestCharactersMaySpanBuffers(t *testing.T) {
	table := strings.Repeat("table", bufferSize/4)
	for _, saved := range inEveryEncoding(wrap(encode(t, sample(), table), 7, "\u202f")) {
		wantContents(t, saved, sample(), table)
	}
}

func inEveryEncoding(text string) []string {
	all := []string{text}
	for _, order := range []binary.AppendByteOrder{binary.LittleEndian, binary.BigEndian} {
		var narrow, wide []byte
		for _, r := range text {
			narrow = order.AppendUint16(narrow, uint16(r))
			wide = order.AppendUint32(wide, uint32(r))
		}
		all = append(all, string(narrow), string(wide))
	}
	return all
}

func TestDetectSparesOtherFiles(t *testing.T) {
	for file, want := range map[string]bool{
		version1[:40]:                                    true,
		"atoll backup 2\n{":                              true,
		"atoll backup /root/saved\n":                     false,
		strings.Repeat("A runbook.\n", 200) + version1:   false,
		strings.Repeat("\x00", 257) + "ustar" + version1: false,
	} {
		if got := Detect(strings.NewReader(file)); got != want {
			t.Errorf("%.40q: got %t", file, got)
		}
	}
}
