package webm

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/at-wat/ebml-go"
	"github.com/at-wat/ebml-go/webm"
	"github.com/google/go-cmp/cmp"
)

const (
	second = time.Second
	milli  = time.Millisecond
)

var (
	epoch   = time.Date(2026, 12, 27, 0, 41, 0, 0, time.UTC)
	errDisk = errors.New("disk failed")
)

// firstCluster is the offset of the cluster after the opening.
var firstCluster = headSize + len(opening)

// memory is a File. It cannot grow beyond capacity, and fails for good once it has done budget bytes or truncations.
type memory struct {
	b                []byte
	capacity, budget int
}

func newMemory(b []byte) *memory {
	return &memory{b: bytes.Clone(b), capacity: 1 << 30, budget: 1 << 30}
}

func (m *memory) ReadAt(b []byte, offset int64) (int, error) {
	return bytes.NewReader(m.b).ReadAt(b, offset)
}

func (m *memory) WriteAt(b []byte, offset int64) (int, error) {
	n := min(len(b), m.budget, m.capacity-int(offset))
	m.budget -= n
	m.b = append(m.b, make([]byte, max(0, int(offset)+n-len(m.b)))...)
	if copy(m.b[offset:], b[:n]) < len(b) {
		return n, errDisk
	}
	return n, nil
}

func (m *memory) Truncate(size int64) error {
	if m.budget == 0 {
		return errDisk
	}
	m.budget--
	m.b = m.b[:size]
	return nil
}

func (m *memory) finish() (Info, error) { return Finish(m, int64(len(m.b))) }

func section(b []byte) *io.SectionReader {
	return io.NewSectionReader(bytes.NewReader(b), 0, int64(len(b)))
}

// record returns a growing file with 10 frames per second, of which every 25th is a keyframe. Each block holds the
// name and its wall-clock time.
func record(name string, from, length time.Duration) []byte {
	w := NewWriter(epoch.Add(from))
	for frame := 0; w.Duration() < length; {
		if at := time.Duration(frame) * 101 * milli; at <= w.Duration() {
			w.Video(at, fmt.Append(nil, name, " ", (from+at).Milliseconds()), frame%25 == 0)
			frame++
		}
		w.Audio(fmt.Append(nil, name, " ", (from + w.Duration()).Milliseconds()))
	}
	w.Flush()
	return w.Take()
}

func finished(t testing.TB, b []byte) []byte {
	t.Helper()
	m := newMemory(b)
	if _, err := m.finish(); err != nil {
		t.Fatal(err)
	}
	return m.b
}

// verify reads a finished file with another parser, checks it against info and returns its blocks.
func verify(t *testing.T, b []byte, info Info) (blocks []block) {
	t.Helper()
	var file struct {
		EBML    webm.EBMLHeader
		Segment webm.Segment
	}
	if err := ebml.Unmarshal(bytes.NewReader(b), &file); err != nil {
		t.Fatal(err)
	}
	s := file.Segment
	if got := (Info{s.Info.DateUTC, time.Duration(s.Info.Duration) * milli, int64(len(b))}); !cmp.Equal(got, info) {
		t.Fatalf("the file says %v, want %v", got, info)
	}
	for _, seek := range s.SeekHead.Seek {
		if !bytes.HasPrefix(b[segmentOffset+seek.SeekPosition:], seek.SeekID) {
			t.Fatalf("element %x is not at %d", seek.SeekID, seek.SeekPosition)
		}
	}
	for _, cue := range s.Cues.CuePoint {
		if !bytes.HasPrefix(b[segmentOffset+cue.CueTrackPositions[0].CueClusterPosition:], ebml.ElementCluster.Bytes()) {
			t.Fatalf("the cue for %d ms points at no cluster", cue.CueTime)
		}
	}
	audio, video := time.Duration(0), -milli
	for _, c := range s.Cluster {
		for _, k := range c.SimpleBlock {
			at := time.Duration(int64(c.Timecode)+int64(k.Timecode)) * milli
			switch {
			case k.TrackNumber == audioTrack && at == audio:
				audio += AudioFrame
			case k.TrackNumber == videoTrack && at > video && (video >= 0 || k.Keyframe):
				video = at
			default:
				t.Fatalf("track %d has a block at %v after audio to %v and video at %v", k.TrackNumber, at, audio, video)
			}
			blocks = append(blocks, block{byte(k.TrackNumber), at, k.Keyframe, k.Data[0]})
		}
	}
	if (audio - info.Duration).Abs() > AudioFrame {
		t.Fatalf("audio ends at %v of %v", audio, info.Duration)
	}
	return blocks
}

// TestKeptFormat holds bytes that released versions wrote. They must not be regenerated.
func TestKeptFormat(t *testing.T) {
	const growing = "" +
		"1a45dfa39f4286810142f7810142f2810442f381084282847765626d42878104428581021853806701ffffffffffffffecc20000000000000000000000000000" +
		"000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000001549a966ad2ad7b1830f4240" +
		"4461880b615043f74a18004d808541746f6c6c57418541746f6c6cec890000000000000000001654ae6be3ae9bd7810173c581018685565f565038838101e088" +
		"b0820500ba8202d0aec4d7810273c581028686415f4f50555363a2934f707573486561640101380180bb000000000056aa83632ea083810256bb8404c4b400e1" +
		"8db58840e77000000000009f8101ecb0000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000" +
		"1f43b67510000035e7880000000000000000a31000000781000080612030a31000000782000080612030a3100000088200148061203230ec848264a307"
	b, _ := hex.DecodeString(growing)
	m := newMemory(b)
	info, err := m.finish()
	if err != nil || !info.Start.Equal(epoch) || info.Duration != 40*milli {
		t.Fatalf("%v, %v", info, err)
	}
	verify(t, m.b, info)
	if got, _, _ := readHead(m, info.Size); got != info {
		t.Errorf("the head says %v", got)
	}
	if joined, _ := join(t, m.b, record("b", second, second)); !bytes.Contains(joined, []byte("a 0")) {
		t.Error("a join lacks the older part")
	}
	if got := fmt.Sprintf("%x", sha256.Sum256(record("a", 0, 40*milli))); got != "740ad8bd9c1f36571aa64287587576e09fb1acab2dcbb6b68189393afbca9e2b" {
		t.Errorf("the second version of the format has changed: %s", got)
	}
}

func TestWriterHandsOutWholeClustersEachSecond(t *testing.T) {
	w := NewWriter(epoch)
	if got := len(w.Take()); got != firstCluster {
		t.Fatalf("head of %d bytes", got)
	}
	for range 3 {
		for range 50 {
			if w.Take() != nil {
				t.Fatal("part of a cluster was handed out")
			}
			w.Audio([]byte(Silence))
		}
		if got, want := len(w.Take()), clusterHeaderSize+50*(blockHeaderSize+len(Silence))+checksumSize; got != want {
			t.Fatalf("%d bytes, want %d", got, want)
		}
	}
}

func TestWriterKeepsTheFormatWhateverTheFrames(t *testing.T) {
	w := NewWriter(epoch)
	for i, at := range []time.Duration{0, 0, -second, 5 * milli, time.Minute, second} {
		w.Video(at, make([]byte, []int{fullCluster - 100, MaxFrameSize}[i%2]), i%3 == 0)
	}
	w.Flush()
	m := newMemory(w.Take())
	info, err := m.finish()
	if err != nil || info.Duration != time.Minute+AudioFrame {
		t.Fatalf("%v, %v", info, err)
	}
}

func TestFinishAfterACutAtAnyByte(t *testing.T) {
	whole := record("a", 0, 2700*milli)
	clusters, _ := scanClusters(section(whole), nil, int64(firstCluster), int64(len(whole)))
	ends := []time.Duration{1020 * milli, 2020 * milli, 2540 * milli, 2700 * milli}
	for cut := range len(whole) + 1 {
		if cut > 2*headSize && cut < firstCluster-headSize { // the middle of the opening
			continue
		}
		for _, zeros := range []int{0, 4096} {
			m := newMemory(append(whole[:cut:cut], make([]byte, zeros)...))
			info, err := m.finish()
			last := slices.IndexFunc(append(clusters, cluster{offset: 1 << 40}), func(c cluster) bool { return c.end() > int64(cut) }) - 1
			if last < 0 {
				if !errors.Is(err, ErrEmpty) {
					t.Fatalf("cut at %d: %v", cut, err)
				}
				continue
			}
			if err != nil || info.Duration != ends[last] || info.Size != int64(len(m.b)) {
				t.Fatalf("cut at %d: %v, %v, want %v", cut, info, err, ends[last])
			}
			if cut%97 == 0 {
				verify(t, m.b, info)
			}
		}
	}
}

func TestFinishDropsWhatFollowsAHole(t *testing.T) {
	b := record("a", 0, time.Minute)
	hole := bytes.Index(b, []byte("a 55000"))
	clear(b[hole : hole+4])
	m := newMemory(b)
	info, err := m.finish()
	if err != nil || info.Duration > 55*second || info.Duration < 54*second {
		t.Fatalf("%v, %v", info, err)
	}
	verify(t, m.b, info)
}

func TestFinishAfterACrashInsideFinish(t *testing.T) {
	torn := record("a", 0, 6*second)
	torn = torn[:len(torn)-100]
	want := finished(t, torn)
	for budget := 0; ; budget++ {
		m := newMemory(torn)
		m.budget = budget
		_, interrupted := m.finish()
		if !bytes.Equal(finished(t, m.b), want) {
			t.Fatalf("another file after a crash at step %d", budget)
		}
		if interrupted == nil {
			break
		}
	}
	m := newMemory(want)
	m.budget = 0
	if _, err := m.finish(); err != nil {
		t.Errorf("a finished file was written to: %v", err)
	}
}

func TestFinishOnAFullDisk(t *testing.T) {
	b := record("a", 0, 2*time.Minute)
	for _, free := range []int{0, 10} {
		m := newMemory(b)
		m.capacity = len(b) + free
		info, err := m.finish()
		if err != nil || info.Duration < 118*second {
			t.Fatalf("%v, %v", info, err)
		}
		verify(t, m.b, info)
	}
}

// unreadable fails to read beyond an offset.
type unreadable struct {
	*memory
	from int64
}

func (u unreadable) ReadAt(b []byte, offset int64) (int, error) {
	if offset >= u.from {
		return 0, errDisk
	}
	return u.memory.ReadAt(b, offset)
}

func TestFinishTakesNoReadErrorForTheEnd(t *testing.T) {
	b := record("a", 0, 5*second)
	m := newMemory(b)
	if _, err := Finish(unreadable{m, int64(len(b) / 2)}, int64(len(b))); !errors.Is(err, errDisk) || !bytes.Equal(m.b, b) {
		t.Errorf("error %v, %d of %d bytes left", err, len(m.b), len(b))
	}
}

func join(t *testing.T, parts ...[]byte) ([]byte, []Span) {
	t.Helper()
	var readers []*io.SectionReader
	for _, part := range parts {
		readers = append(readers, section(part))
	}
	m := newMemory([]byte("left over"))
	info, spans, err := Join(m, readers)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(finished(t, m.b), m.b) {
		t.Error("Finish changes the joined file")
	}
	var (
		source   = map[byte]string{}
		previous int64
	)
	for _, k := range verify(t, m.b, info) {
		var name string
		var wall int64
		if _, err := fmt.Sscan(string(k.data), &name, &wall); err != nil {
			continue // silence
		}
		if k.track == videoTrack && source[k.track] != name && !k.keyframe {
			t.Errorf("the video of %s starts at %v without a keyframe", name, k.at)
		}
		if wall < previous-AudioFrame.Milliseconds() {
			t.Errorf("at %v the time goes back from %d to %d ms", k.at, previous, wall)
		}
		source[k.track], previous = name, wall
	}
	return m.b, spans
}

func checkCoverage(t *testing.T, b []byte, bounds ...time.Duration) {
	t.Helper()
	var want []Interval
	for pair := range slices.Chunk(bounds, 2) {
		want = append(want, Interval{epoch.Add(pair[0]), epoch.Add(pair[1])})
	}
	if got, err := Coverage(section(b)); err != nil || !cmp.Equal(got, want) {
		t.Errorf("coverage %v, %v, want %v", got, err, want)
	}
}

func TestJoin(t *testing.T) {
	a := finished(t, record("a", 0, 10*second))
	b := finished(t, record("b", 4007*milli, 10*second))
	within := finished(t, record("c", second, 5*second))
	after := record("d", 30*second, 5*second)
	checkCoverage(t, b, 4007*milli, 14007*milli)
	checkCoverage(t, after, 30*second, 35*second)

	joined, spans := join(t, after, b, nil, within, a)
	want := []Span{
		{4, 0, 9060 * milli, 0, epoch},
		{1, 5040 * milli, 10 * second, 9060 * milli, epoch.Add(9047 * milli)},
		{0, 0, 5 * second, 14020 * milli, epoch.Add(30 * second)},
	}
	if diff := cmp.Diff(want, spans); diff != "" {
		t.Error(diff)
	}
	checkCoverage(t, joined, 0, 14007*milli, 30*second, 35*second)

	again, _ := join(t, joined, a, b)
	checkCoverage(t, again, 0, 14007*milli, 30*second, 35*second)

	filled, _ := join(t, joined, finished(t, record("e", 12*second, 20*second)))
	checkCoverage(t, filled, 0, 35*second)

	if _, _, err := Join(newMemory(nil), []*io.SectionReader{section(a[:headSize])}); !errors.Is(err, ErrEmpty) {
		t.Errorf("nothing to join: %v", err)
	}
	for _, missing := range []int{1, 2000} {
		full := newMemory(nil)
		alone, _ := join(t, a)
		full.capacity = len(alone) - missing
		if _, _, err := Join(full, []*io.SectionReader{section(a)}); err == nil {
			t.Errorf("no error with %d bytes too few", missing)
		}
	}
}

func TestJoinPassesADamagedCluster(t *testing.T) {
	b := finished(t, record("a", 0, time.Minute))
	b[bytes.Index(b, []byte("a 3000"))] = 'x'
	joined, _ := join(t, b)
	checkCoverage(t, joined, 0, time.Minute)
	for text, want := range map[string]bool{"x 3000": false, "a 4040": true, "a 4141": false, "a 5151": true} {
		if got := bytes.Contains(joined, []byte(text+"\xa3")); got != want {
			t.Errorf("block %q is there: %v", text, got)
		}
	}
}

func FuzzFinish(f *testing.F) {
	a, m := record("a", 0, 1100*milli), newMemory(nil)
	if _, _, err := Join(m, []*io.SectionReader{section(a), section(record("b", 5*second, 100*milli))}); err != nil {
		f.Fatal(err)
	}
	f.Add(a)
	f.Add(m.b)
	f.Fuzz(func(t *testing.T, b []byte) {
		// Valid checksums let the damage reach the parser of blocks.
		b = bytes.Clone(b)
		clusters, _ := scanClusters(section(b), nil, int64(firstCluster), int64(len(b)))
		for _, c := range clusters {
			sealCluster(b[c.offset : c.end()-checksumSize])
		}
		_, _ = Coverage(section(b))
		_, _, _ = Join(newMemory(nil), []*io.SectionReader{section(b), section(a)})
		m := newMemory(b)
		info, err := m.finish()
		if errors.Is(err, ErrEmpty) {
			return
		}
		m.budget = 0
		if again, errAgain := m.finish(); err != nil || errAgain != nil || again != info {
			t.Errorf("%v, %v, and then %v, %v", info, err, again, errAgain)
		}
	})
}

// tailOnly is a file whose clusters cannot be read before an offset.
type tailOnly struct {
	*memory
	from int64
}

func (f tailOnly) ReadAt(b []byte, offset int64) (int, error) {
	if offset > int64(firstCluster) && offset < f.from {
		return 0, errDisk
	}
	return f.memory.ReadAt(b, offset)
}

func TestScannedFileIsFinishedFromItsTail(t *testing.T) {
	b := record("a", 0, 100*second)
	var scan Scan
	for size := 0; size < len(b)*9/10; size += 777 { // mostly in the middle of a cluster
		if err := scan.Advance(section(b), int64(size)); err != nil {
			t.Fatal(err)
		}
	}
	f := tailOnly{newMemory(b), int64(len(b) / 2)}
	if _, err := scan.Finish(f, int64(len(b))); err != nil || !bytes.Equal(f.b, finished(t, b)) {
		t.Errorf("the file differs from one that was finished without a scan: %v", err)
	}
}

// A part of the format's first version begins with the card until its first keyframe has arrived.
func TestJoinDoesNotFlashTheCard(t *testing.T) {
	w := &Writer{ready: head(Info{Start: epoch.Add(5 * second)}, firstFormat, 0)}
	for w.Duration() < 2*second {
		if frame := map[time.Duration]string{0: "card", 40 * milli: "face", 80 * milli: "moves"}[w.Duration()]; frame != "" {
			w.Video(w.Duration(), []byte(frame), frame != "moves")
		}
		w.Audio([]byte(Silence))
	}
	w.Flush()
	b := w.Take()
	alone, _ := join(t, b)
	joined, _ := join(t, record("a", 0, 5*second), b)
	if !bytes.Contains(alone, []byte("card")) || bytes.Contains(joined, []byte("card")) || !bytes.Contains(joined, []byte("moves")) {
		t.Error("the card is not left out exactly where video precedes it")
	}
}
