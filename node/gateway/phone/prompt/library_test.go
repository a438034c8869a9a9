package prompt

import (
	"encoding/binary"
	"errors"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/node/gateway/phone/menu"
)

func TestEveryLanguageHasEveryPrompt(t *testing.T) {
	files, _ := filepath.Glob("texts/*.txt")
	if len(files) < 4 {
		t.Fatalf("languages: %q", files)
	}
	for _, file := range files {
		texts, _ := os.ReadFile(file)
		var names []menu.Prompt
		for line := range strings.Lines(string(texts)) {
			name := strings.Fields(line)[0]
			names = append(names, menu.Prompt(name))
			pcm, err := readFile(filepath.Join("spoken", strings.TrimSuffix(filepath.Base(file), ".txt"), name+".opus"))
			if seconds := float64(len(pcm)) / 48000; err != nil || seconds < 0.5 || seconds > 8 {
				t.Errorf("%s in %s: %.1f s, %v", name, file, seconds, err)
			}
		}
		if !slices.Equal(names, menu.Prompts) {
			t.Errorf("%s has %q", file, names)
		}
	}
}

// wav returns a file with a tone of 500 Hz at half of full scale, in stereo, after a chunk of odd length.
func wav(rate int, seconds float64) string {
	le := binary.LittleEndian
	b := le.AppendUint32([]byte("RIFF\x00\x00\x00\x00WAVEJUNK\x01\x00\x00\x00..fmt \x10\x00\x00\x00\x01\x00\x02\x00"), uint32(rate))
	b = le.AppendUint32(append(b, "\x00\x00\x00\x00\x04\x00\x10\x00data"...), uint32(4*int(float64(rate)*seconds)))
	for i := range 2 * int(float64(rate)*seconds) {
		b = le.AppendUint16(b, uint16(int16(16384*math.Sin(2*math.Pi*500*float64(i/2)/float64(rate)))))
	}
	return string(b)
}

func folder(t *testing.T, files map[string]string) string {
	dir := t.TempDir()
	for name, contents := range files {
		_ = os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700)
		if err := os.WriteFile(filepath.Join(dir, name), []byte(contents), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// checkTone fails unless a prompt is the tone of [wav].
func checkTone(t *testing.T, v Voice, p menu.Prompt) {
	t.Helper()
	var re, im, energy float64
	frame := v.Frame(p, 10)
	for i, sample := range frame {
		x := float64(sample) / (1 << 15)
		sin, cos := math.Sincos(2 * math.Pi * 500 * float64(i) / float64(v.rate))
		re, im, energy = re+x*cos, im+x*sin, energy+x*x
	}
	n := float64(len(frame))
	if amplitude := 2 * math.Hypot(re, im) / n; math.Abs(amplitude-0.5) > 0.04 || amplitude*amplitude/2 < 0.99*energy/n {
		t.Errorf("the tone has the amplitude %.3f, and the frame the power %.4f", amplitude, energy/n)
	}
}

func TestFolderReplacesPromptsAndAddsLanguages(t *testing.T) {
	l, err := Load(folder(t, map[string]string{
		"Not_Found.WAV": wav(44100, 0.3), "pt/welcome.wav.wav": wav(8000, 0.4), "pt_BR/muted.wav": wav(22050, 0.5), "de/not-found.wav": wav(96000, 0.6),
		".DS_Store": "x", "._welcome.wav": "x", "Thumbs.db": "x", "de/README.txt": "x", "..data/welcome.wav": "x",
	}))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		language string
		menu.Prompt
		frames int
	}{{"fr", menu.NotFound, 16}, {"pt-BR", menu.Welcome, 21}, {"pt-BR", menu.Muted, 26}, {"de-AT", menu.NotFound, 31}} {
		for _, rate := range []int{8000, 16000} {
			v := l.Voice(c.language, rate)
			if checkTone(t, v, c.Prompt); v.Frames(c.Prompt) != c.frames {
				t.Errorf("%+v: %d frames", c, v.Frames(c.Prompt))
			}
		}
	}
	joined := func(language string) []int16 { return l.Voice(language, 8000).samples(menu.Joined) }
	if !slices.Equal(joined("pt"), joined("en")) || !slices.Equal(joined("de-AT"), joined("de")) || slices.Equal(joined("de"), joined("en")) {
		t.Error("a missing prompt is not the built-in one of its language, or else English")
	}
	if !l.Speaks("pt-PT") || !l.Speaks("es-MX") || l.Speaks("it") {
		t.Error("the library is wrong about its languages")
	}
}

func TestBadFilesAreNamedWithTheirCause(t *testing.T) {
	tone := wav(8000, 1)
	ogg, _ := spoken.ReadFile("spoken/en/welcome.opus")
	for want, files := range map[string]map[string]string{
		"it is MP3":               {"welcome.wav": "ID3\x04"},
		"it is MP4 or M4A":        {"welcome.m4a": "\x00\x00\x00\x1cftypM4A "},
		"it is empty":             {"welcome.wav": ""},
		"it is silent":            {"recording.wav": tone[:54] + strings.Repeat("\x00", 800)},
		"without audio":           {"welcome.wav": tone[:30]},
		"compressed WAV":          {"welcome.wav": strings.Replace(tone, "\x01\x00\x02\x00", "\x11\x00\x02\x00", 1)},
		"longer than 30 s":        {"welcome.wav": wav(4000, 31)},
		"it is cut off":           {"welcome.opus": string(ogg[:1000])},
		"no prompt has this name": {"en/wellcome.wav": tone},
		"has this prompt already": {"welcome.wav": tone, "welcome.opus": string(ogg)},
	} {
		dir := folder(t, files)
		if _, err := Load(dir); err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), dir) {
			t.Errorf("got %v, want the file and %q", err, want)
		}
	}
	if _, err := Load(filepath.Join(t.TempDir(), "missing")); err == nil {
		t.Error("a missing folder is accepted")
	}
}

func FuzzDecode(f *testing.F) {
	ogg, _ := spoken.ReadFile("spoken/en/muted.opus")
	f.Add(ogg)
	f.Add([]byte(wav(8000, 0.01)))
	f.Fuzz(func(t *testing.T, data []byte) {
		if pcm, _ := decode(data); len(pcm) > maxSeconds*48000 {
			t.Errorf("%d samples", len(pcm))
		}
	})
}

func TestMostSpecificFolderWins(t *testing.T) {
	l, err := Load(folder(t, map[string]string{
		"welcome.wav": wav(8000, 0.01), "pt/welcome.wav": wav(8000, 0.03), "pt-br/welcome.wav": wav(8000, 0.05), "en/muted.wav": wav(8000, 0.01),
		"README.md": "x", "desktop.ini": "x",
	}))
	if err != nil {
		t.Fatal(err)
	}
	for language, want := range map[string]int{"it": 1, "pt-PT": 2, "PT-br": 3} {
		v := l.Voice(language, 8000)
		if v.Frames(menu.Welcome) != want || v.Frames(menu.Muted) != 1 || !l.Speaks(language) {
			t.Errorf("%s: got %d and %d frames, spoken: %v; want %d, 1, true", language, v.Frames(menu.Welcome), v.Frames(menu.Muted), l.Speaks(language), want)
		}
	}
	if l, err := Load(""); err != nil || !l.Speaks("DE") {
		t.Errorf("without a folder: got %v, want the built-in languages", err)
	}
}

func TestEveryUnplayableEntryIsNamed(t *testing.T) {
	dir := folder(t, map[string]string{
		"alone.wav": riff(1, 1, 48000, 16, "", "\x48\x01"), "denied.wav": riff(1, 1, 48000, 16, "", "\x47\x01"), // around -40 dBFS
		"ended.wav": wav(8000, 0.01), "goodbye.wav": "", "it/muted/muted.wav": wav(8000, 0.01),
	})
	in := func(name string) string { return filepath.Join(dir, name) }
	if err := errors.Join(os.Truncate(in("ended.wav"), 32<<20), os.Truncate(in("goodbye.wav"), 32<<20+1),
		os.Symlink("alone.wav", in("joined.wav")), os.Symlink("missing", in("lobby.wav"))); err != nil {
		t.Fatal(err)
	}
	want := []string{`denied.wav": it is silent`, `goodbye.wav": it is larger than 32 MB`, `muted": no prompt has this name`, `lobby.wav": stat`}
	if _, err := Load(dir); err == nil || !slices.EqualFunc(strings.Split(err.Error(), "\n"), want, strings.Contains) {
		t.Errorf("got %v, want %q", err, want)
	}
}
