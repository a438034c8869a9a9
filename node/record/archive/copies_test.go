package archive

import (
	"bytes"
	"encoding/json"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/timeline"
	"github.com/atoll-mesh/atoll/node/record/webm"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// voices says for each second who is heard: l is the lecturer, q asks a question, b is both, a dot is silence, and a space is not recorded.
type voices string

var speakers = map[byte][]string{'l': {"lecturer"}, 'q': {"question"}, 'b': {"lecturer", "question"}}

func repeat(runs ...any) (v voices) {
	for run := range slices.Chunk(runs, 2) {
		v += voices(strings.Repeat(run[0].(string), run[1].(int)))
	}
	return v
}

// hear closes a part that began a minute ago. Each audio packet names its voices. The notes end after notedFor seconds.
func (n *node) hear(v voices, notedFor int) {
	t := n.cluster.t
	t.Helper()
	heard := strings.TrimLeft(string(v), " ")
	w := webm.NewWriter(time.Now().Add(time.Duration(len(v)-len(heard))*time.Second - time.Minute))
	var lines []byte
	for second, before := 0, byte('.'); second < len(heard); second++ {
		at, packet := w.Duration(), "<"+heard[second:second+1]+">"
		if heard[second] == '.' {
			packet = webm.Silence
		}
		for _, who := range speakers['b'] {
			switch {
			case second >= notedFor:
			case slices.Contains(speakers[heard[second]], who):
				lines = timeline.Append(lines, timeline.Event{At: at, Kind: timeline.Receiving, Participant: who})
			case slices.Contains(speakers[before], who):
				lines = timeline.Append(lines, timeline.Event{At: at, Kind: timeline.Idle, Participant: who})
			}
		}
		if before = heard[second]; second%10 == 0 {
			w.Video(at, []byte(picture), true)
		}
		for range time.Second / webm.AudioFrame {
			w.Audio([]byte(packet))
		}
	}
	w.Flush()
	part, err := n.Create(testID, testRoom)
	if err == nil {
		err = part.Write(w.Take(), lines)
	}
	if err != nil || part.Close(true) != nil {
		t.Fatal(err)
	}
}

// lectureIn returns for how many seconds a file has the lecturer.
func lectureIn(video []byte) int {
	return (bytes.Count(video, []byte("<l>")) + bytes.Count(video, []byte("<b>")) + 25) / 50
}

// copies downloads all copies that a node lists.
func (n *node) copies() (videos [][]byte) {
	t := n.cluster.t
	t.Helper()
	var info struct {
		State  State
		Copies []Copy
	}
	if err := json.Unmarshal(n.get(testID, fileInfo).Body.Bytes(), &info); err != nil || info.State != Ready {
		t.Fatalf("%+v: %v", info, err)
	}
	if e := n.listing().Recordings[0]; len(e.Copies) != len(info.Copies) || e.State != Ready {
		t.Errorf("listed as %+v, but the link has %+v", e, info.Copies)
	}
	videos = append(videos, n.get(testID, fileWebM).Body.Bytes())
	for i, c := range info.Copies {
		w := n.get(testID, fileWebM+"?copy="+c.Tag)
		if wantStatus(t, w, http.StatusOK); int64(w.Body.Len()) != c.Bytes || bytes.Equal(w.Body.Bytes(), videos[0]) != (i == 0) {
			t.Errorf("copy %d has %d bytes, and is listed as %+v", i, w.Body.Len(), c)
		} else if i > 0 {
			videos = append(videos, w.Body.Bytes())
		}
	}
	return videos
}

func TestCopiesAreChosenByWhatTheyHeard(t *testing.T) {
	tier.Sim(t)
	const always = 60
	whole, asked := repeat("l", 59), repeat("l", 20, "q", 20, "l", 20)
	for name, test := range map[string]struct {
		parts    []voices
		notedFor int
		files    int
	}{
		"the longer one is deaf":          {[]voices{whole, repeat("l", 20, ".", 20, "l", 20)}, always, 1},
		"a cut of a second":               {[]voices{whole, repeat("l", 20, ".", 1, "l", 39)}, always, 1},
		"speakers on both sides":          {[]voices{whole, asked}, always, 2},
		"two nodes on the other side":     {[]voices{whole, asked, repeat(" ", 23, "q", 17, "l", 5)}, always, 2},
		"each is deaf at another time":    {[]voices{repeat("l", 12, ".", 10, "l", 37), repeat("l", 33, ".", 13, "l", 13)}, always, 1},
		"the good node dies":              {[]voices{repeat("l", 45), repeat("l", 20, ".", 20, "l", 19)}, always, 1},
		"the good node begins late":       {[]voices{repeat(" ", 15, "l", 44), repeat("l", 20, ".", 20, "l", 19)}, always, 1},
		"the lecture is in two parts":     {[]voices{repeat("l", 30), repeat(" ", 27, "l", 32), repeat("l", 20, "q", 20, "l", 19)}, always, 2},
		"an earlier release has no notes": {[]voices{whole, repeat("l", 20, ".", 20, "l", 20)}, 0, 2},
		"the notes end before the cut":    {[]voices{whole, repeat("l", 20, ".", 20, "l", 20)}, 10, 2},
		"a drain without notes":           {[]voices{repeat("l", 30), repeat(" ", 27, "l", 32)}, 0, 1},
	} {
		t.Run(name, func(t *testing.T) {
			withEachFolder(t, func(t *testing.T, c *cluster, a, b, third *node) {
				pass(time.Minute)
				for i, v := range test.parts {
					c.nodes[i].hear(v, test.notedFor)
				}
				pass(time.Minute)
				c.wantFiles(test.files, 0)
				c.wantEvents(1, 0)
				videos := third.copies()
				if len(videos) != test.files || lectureIn(videos[0]) < len(whole) {
					t.Errorf("%d files, of which the first has %d s of the lecture", len(videos), lectureIn(videos[0]))
				}
				wantStatus(t, a.get(testID, fileWebM+"?copy=00000000"), http.StatusNotFound)
				wantStatus(t, a.get(testID, fileWebM+"?copy="), http.StatusNotFound)
				if _, err := b.Delete(t.Context(), testID); err != nil {
					t.Fatal(err)
				}
				c.wantFiles(0, 0)
			})
		})
	}
}

func TestPartitionOutlastsTheMeeting(t *testing.T) {
	for files, other := range map[int]voices{1: repeat("l", 20, ".", 40), 2: repeat("l", 20, "q", 40)} {
		inCluster(t, func(t *testing.T, c *cluster) {
			a, b := c.add(), c.add()
			pass(time.Minute)
			b.update(func() { b.apart = true })
			a.hear(repeat("l", 40, "b", 1, "l", 18), 60)
			b.hear(other, 60)
			pass(time.Minute)
			c.wantFiles(2, 0)
			b.update(func() { b.apart = false })
			pass(2 * time.Minute)
			c.wantFiles(files, 0)
			if videos := b.copies(); len(videos) != files || lectureIn(videos[0]) < 59 {
				t.Errorf("%d files, of which the first has %d s of the lecture", len(videos), lectureIn(videos[0]))
			}
		})
	}
}

func TestLimitsCoverAllCopies(t *testing.T) {
	for _, limit := range []string{"age", "size"} {
		inCluster(t, func(t *testing.T, c *cluster) {
			store := Location{Folder: t.TempDir()}
			a, b := c.add(in(store)), c.add(in(store))
			pass(time.Minute)
			a.hear(repeat("l", 59), 60)
			b.hear(repeat("l", 20, "q", 20, "l", 20), 60)
			pass(time.Minute)
			size := len(a.copies()[0])
			recordFor(time.Second, "20000101T000300Z-3fa94c01be27", a)
			pass(time.Second)
			c.wantFiles(3, 0)
			settings := Settings{Store: store, MaxAge: 50 * time.Second}
			if limit == "size" { // enough for one copy
				settings = Settings{Store: store, MaxBytes: int64(size * 3 / 2)}
			}
			if err := a.Set(settings); err != nil {
				t.Fatal(err)
			}
			pass(10 * time.Second)
			c.wantFiles(1, 0)
		})
	}
}

// visible returns the lengths of the copies that are not [catalog.Shielded].
func visible(t *testing.T, store Location) (seconds []int64) {
	for _, name := range files(t, ".json", store.Folder) {
		var r catalog.Record
		if content, err := os.ReadFile(name); err == nil && json.Unmarshal(content, &r) == nil && r.Version == 1 {
			seconds = append(seconds, r.Milliseconds/1000)
		}
	}
	return seconds
}

func TestSecondCopyIsShielded(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		store := Location{Folder: t.TempDir()}
		a, b := c.add(in(store)), c.add(in(store))
		pass(time.Minute)
		a.hear(repeat("l", 59), 60)
		b.hear(repeat("l", 20, "q", 20, "l", 20), 60)
		pass(time.Minute)
		if got := visible(t, store); !slices.Equal(got, []int64{59}) {
			t.Errorf("not shielded: %v", got)
		}
	})
}
