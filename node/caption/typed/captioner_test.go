package typed

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/node/caption"
	"github.com/atoll-mesh/atoll/node/part"
)

func TestPostsBecomeLines(t *testing.T) {
	long := strings.Repeat("word ", 15) + "end"
	for name, c := range map[string]struct{ posts, want []string }{
		"Zoom's example":   {[]string{"I'M SENDING ", "SEVERAL CAPTIONS.\r"}, []string{"I'M SENDING SEVERAL CAPTIONS."}},
		"word by word":     {[]string{"no", "no", ",", " a", "and", "?", "then"}, []string{"no no, a and?", "then…"}},
		"line breaks":      {[]string{"one\r\ntwo\u2029", "", "\n", "three", "\n"}, []string{"one", "two", "three"}},
		"a line twice":     {[]string{"Yes\n", "Yes\nindeed"}, []string{"Yes", "Yes", "indeed…"}},
		"a phrase again":   {[]string{"Thank you.", "Thank you. Next.", "No", "No, never."}, []string{"Thank you.", "Thank you. Next.", "No No, never."}},
		"a full line":      {[]string{long, "more"}, []string{long, "more…"}},
		"without spaces":   {[]string{"会議を", "始めます。", "Zoom", "で"}, []string{"会議を始めます。", "Zoom で…"}},
		"controls":         {[]string{"\x1b[31m\u202e<b>\x00"}, []string{"[31m<b>…"}},
		"a flood of lines": {[]string{strings.Repeat("a\n", 11)}, []string{"a", "a", "a", "a", "a", "a", "a", "a", "a a a…"}},
		"rolling": {
			[]string{"we", "we ", "we meet", "we meet", "we meet\nat", "we meet\nat ", "we meet\nat ten", "at ten\ntoday"},
			[]string{"we meet", "at ten", "today…"},
		},
	} {
		var got []string
		index, room := map[string]int{}, new(part.Room)
		captioner := NewCaptioner(room, caption.NewFeed(room, func(line caption.Caption) {
			if _, known := index[line.ID]; !known {
				index[line.ID], got = len(got), append(got, "")
			}
			if got[index[line.ID]] = line.Text; line.Interim {
				got[index[line.ID]] += "…"
			}
		}))
		for i, text := range c.posts {
			captioner.add(time.Unix(1798332060, 0), Post{Seq: uint64(i), Text: text})
		}
		if diff := cmp.Diff(c.want, got); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}
