// Package prompt has the audio of what telephone callers are told.
//
// The built-in prompts are the lines in texts, spoken by espeak-ng (speak.sh). An operator's folder replaces any of them, and may add languages.
// A prompt is looked for in the folder of the language (pt-BR), in that of its base (pt), directly in the operator's folder, among the built-in
// prompts of the base, and last in English.
package prompt

import (
	"embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/atoll-mesh/atoll/node/gateway/phone/menu"
	"github.com/atoll-mesh/atoll/node/gateway/phone/transcode"
	"github.com/atoll-mesh/atoll/node/media/opus"
	"github.com/atoll-mesh/atoll/node/media/resample"
)

const (
	maxSeconds   = 30
	maxFileBytes = 32 << 20
	// minPeak is -40 dBFS. A silent file would replace the notice of a recording by nothing.
	minPeak = 0.01
)

//go:embed spoken
var spoken embed.FS

// Library holds the prompts. It decodes the built-in ones when they are first played. It is safe for concurrent use.
type Library struct {
	replaced map[string]clip // by language and name, as in de/welcome
	builtIn  sync.Map        // of func() clip, by the same key
}

// clip is a prompt in whole frames, by sample rate.
type clip map[int][]int16

// newClip takes audio at [opus.Rate].
func newClip(pcm []float32) clip {
	const frame = opus.Rate / 50
	pcm = append(pcm, make([]float32, frame-len(pcm)%frame)...)
	c := make(clip)
	for _, rate := range []int{8000, 16000} {
		reduced := resample.NewDecimator(rate).Append(nil, pcm)
		c[rate] = make([]int16, len(reduced))
		transcode.Quantize(c[rate], reduced)
	}
	return c
}

// Load returns the built-in prompts with those in a folder, which may be "". The error names each file that cannot be played, and why.
func Load(folder string) (*Library, error) {
	l := &Library{replaced: make(map[string]clip)}
	if folder == "" {
		return l, nil
	}
	return l, loadFolder(l.replaced, folder, "")
}

func loadFolder(clips map[string]clip, folder, language string) error {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return fmt.Errorf("read the prompts: %w", err)
	}
	var errs []error
	for _, e := range entries {
		file, lower := path.Join(folder, e.Name()), strings.ToLower(e.Name())
		name, _, _ := strings.Cut(strings.ReplaceAll(lower, "_", "-"), ".")
		info, err := os.Stat(file) // it follows the links of a Kubernetes volume
		switch key := path.Join(language, name); {
		case name == "", slices.Contains([]string{".txt", ".md", ".db", ".ini"}, path.Ext(lower)):
			continue
		case err != nil:
		case info.IsDir() && language == "":
			errs = append(errs, loadFolder(clips, file, name))
		case !info.Mode().IsRegular() || !slices.Contains(menu.Prompts, menu.Prompt(name)):
			err = fmt.Errorf("no prompt has this name; want one of %v", menu.Prompts)
		case clips[key] != nil:
			err = errors.New("another file has this prompt already")
		default:
			var pcm []float32
			if pcm, err = readFile(file); err == nil {
				clips[key] = newClip(pcm)
			}
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("prompt %q: %w", file, err))
		}
	}
	return errors.Join(errs...)
}

func readFile(name string) ([]float32, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxFileBytes+1))
	switch {
	case err != nil:
		return nil, err
	case len(data) > maxFileBytes:
		return nil, fmt.Errorf("it is larger than %d MB", maxFileBytes>>20)
	}
	pcm, err := decode(data)
	if err == nil && !slices.ContainsFunc(pcm, func(x float32) bool { return x >= minPeak }) {
		return nil, errors.New("it is silent")
	}
	return pcm, err
}

// Speaks reports whether there are prompts in a language, which is a BCP 47 tag.
func (l *Library) Speaks(language string) bool {
	language = strings.ToLower(language)
	base, _, _ := strings.Cut(language, "-")
	return slices.ContainsFunc([]string{language, base, ""}, func(folder string) bool { return l.own(folder, menu.Welcome) != nil }) || isBuiltIn(base)
}

func isBuiltIn(language string) bool {
	_, err := fs.Stat(spoken, "spoken/"+language)
	return err == nil
}

func (l *Library) own(language string, p menu.Prompt) clip {
	return l.replaced[path.Join(language, string(p))]
}

func (l *Library) find(language string, p menu.Prompt) clip {
	base, _, _ := strings.Cut(language, "-")
	for _, folder := range []string{language, base, ""} {
		if c := l.own(folder, p); c != nil {
			return c
		}
	}
	if !isBuiltIn(base) {
		return l.find("en", p)
	}
	key := base + "/" + string(p)
	load, _ := l.builtIn.LoadOrStore(key, sync.OnceValue(func() clip {
		data, _ := spoken.ReadFile("spoken/" + key + ".opus") // a test decodes them all
		pcm, _ := decode(data)
		return newClip(pcm)
	}))
	return load.(func() clip)()
}

// Voice is the prompts of one call. One goroutine may use it.
type Voice struct {
	library  *Library
	language string
	rate     int
	played   map[menu.Prompt][]int16
}

// Voice returns the prompts in a language, at 8,000 or 16,000 samples per second.
func (l *Library) Voice(language string, rate int) Voice {
	return Voice{l, strings.ToLower(language), rate, make(map[menu.Prompt][]int16)}
}

func (v Voice) samples(p menu.Prompt) []int16 {
	if v.played[p] == nil {
		v.played[p] = v.library.find(v.language, p)[v.rate]
	}
	return v.played[p]
}

// Frames returns the length of a prompt in frames of 20 ms, at least 1.
func (v Voice) Frames(p menu.Prompt) int { return len(v.samples(p)) / (v.rate / 50) }

// Frame returns one frame of a prompt. It must not be changed.
func (v Voice) Frame(p menu.Prompt, n int) []int16 { return v.samples(p)[n*v.rate/50:][:v.rate/50] }
