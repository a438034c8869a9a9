package rtmp

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluenviron/gortmplib/pkg/handshake"

	"github.com/atoll-mesh/atoll/cascade/wire"
)

const (
	key           = "hidden"
	frameInterval = 100 * time.Millisecond
	startTimeout  = 15 * time.Second
	fileHeader    = "FLV\x01\x05\x00\x00\x00\x09\x00\x00\x00\x00"
)

func flvTag(kind byte, at time.Duration, body ...byte) []byte {
	ms := uint32(at.Milliseconds())
	b := binary.BigEndian.AppendUint32(nil, uint32(kind)<<24|uint32(len(body)))
	b = append(binary.BigEndian.AppendUint32(b, ms<<8|ms>>24), 0, 0, 0)
	return binary.BigEndian.AppendUint32(append(b, body...), uint32(tagHeaderSize+len(body)))
}

// rig is a publisher with an encoder that has run for five hours, where a timestamp needs its fourth byte.
type rig struct {
	*server
	publisher *Publisher
	state     atomic.Uint32
	forbidden atomic.Bool
	log       bytes.Buffer
	frames    int
	result    chan error
}

func inRig(t *testing.T, b behaviour, proven bool, test func(*rig)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		r := &rig{server: &server{T: t, began: time.Now(), behaviour: b}, result: make(chan error, 1)}
		r.publisher = New("rtmp://live.example/app/"+key, Options{
			Proven: proven, StartTimeout: startTimeout, Log: slog.New(slog.NewTextHandler(&r.log, nil)),
			Report: func(state wire.StreamState) { r.state.Store(uint32(state)) },
			Allowed: func() error {
				return map[bool]error{true: errors.New("not allowed")}[r.forbidden.Load()]
			},
		})
		r.publisher.dial = r.dial
		ctx, cancel := context.WithCancel(t.Context())
		go func() { r.result <- r.publisher.Run(ctx) }()
		r.write([]byte(fileHeader), flvTag(typeMetadata, 0, 2, 0), flvTag(typeVideo, 0, 0x17, 0), flvTag(typeAudio, 0, 0xaf, 0))
		test(r)
		cancel()
		time.Sleep(time.Second)
		synctest.Wait()
		if strings.Contains(r.log.String(), key) {
			t.Errorf("the log has the key: %s", &r.log)
		}
	})
}

func (r *rig) write(parts ...[]byte) {
	for piece := range slices.Chunk(slices.Concat(parts...), 7) {
		if _, err := r.publisher.Write(piece); err != nil {
			r.Fatal(err)
		}
	}
}

// after encodes for a time, with a keyframe every 2 s, and checks the state. A frame holds its number.
func (r *rig) after(d time.Duration, want wire.StreamState) {
	r.Helper()
	for range d / frameInterval {
		at, kind := 5*time.Hour+time.Duration(r.frames)*frameInterval, byte(0x27)
		if r.frames%20 == 0 {
			kind = 0x17
		}
		r.write(flvTag(typeVideo, at, kind, 1, byte(r.frames>>8), byte(r.frames)), flvTag(typeAudio, at, 0xaf, 1))
		r.frames++
		time.Sleep(frameInterval)
		synctest.Wait()
	}
	if got := wire.StreamState(r.state.Load()); got != want {
		r.Fatalf("after %v the state is %d, want %d", time.Since(r.began), got, want)
	}
}

// received checks that the last connection can be decoded, and returns the numbers of its frames.
func (r *rig) received() (frames []int) {
	r.Helper()
	tags := r.last().tags
	if !bytes.Contains(tags[0].body, []byte("@setDataFrame")) || !tags[1].isConfig() || !tags[2].isConfig() || !tags[3].isKeyframe() {
		r.Fatalf("the connection begins with %v", tags[:4])
	}
	for _, t := range tags[3:] {
		if t.kind != typeVideo {
			continue
		}
		n := int(binary.BigEndian.Uint16(t.body[2:]))
		if !t.isKeyframe() && n != frames[len(frames)-1]+1 {
			r.Fatalf("frame %d follows %v", n, frames)
		}
		if frames = append(frames, n); t.time != time.Duration(n-frames[0])*frameInterval {
			r.Fatalf("frame %d is at %v in a connection that began with %d", n, t.time, frames[0])
		}
	}
	return frames
}

func (r *rig) wantAttempts(want string) {
	r.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	if got := fmt.Sprint(r.attempts); got != want {
		r.Errorf("attempts at %s, want %s", got, want)
	}
}

func TestWholeStream(t *testing.T) {
	inRig(t, accepts, false, func(r *rig) {
		time.Sleep(time.Minute)
		r.after(4*time.Second, 0)
		_ = r.last().writer.Write(control(typeUserControl, []byte{0, eventPing, 1, 2, 3, 4}))
		r.after(time.Minute, wire.StreamLive)
		r.publisher.End()
		if err := <-r.result; err != nil || len(r.received()) != r.frames || r.last().pongs != 1 {
			t.Errorf("%v, with %d of %d frames and %d pongs", err, len(r.received()), r.frames, r.last().pongs)
		}
		if got := fmt.Sprint(r.last().commands); got != "[connect releaseStream FCPublish createStream publish FCUnpublish deleteStream]" {
			t.Errorf("commands %s", got)
		}
		r.wantAttempts("[1m0s]")
	})
}

var faults = map[string]behaviour{
	"away": isAway, "blackholed": isBlackholed, "silent": saysNothing, "error": answersError, "hangs up": hangsUp,
	"accepts and hangs up": acceptsAndHangsUp, "accepts and objects": acceptsAndObjects, "accepts and stalls": acceptsAndStalls,
}

func TestStreamOutlastsEveryFault(t *testing.T) {
	for name, fault := range faults {
		t.Run(name, func(t *testing.T) {
			inRig(t, accepts, false, func(r *rig) {
				r.after(6*time.Second, wire.StreamLive)
				r.set(fault)
				r.cut()
				for range 18 {
					r.after(5*time.Second, wire.StreamInterrupted)
				}
				r.set(accepts)
				back := r.frames
				r.after(connectTimeout+maxDelay+settleTime+time.Second, wire.StreamLive)
				if frames := r.received(); frames[0] < back-20 || frames[len(frames)-1] != r.frames-1 {
					t.Errorf("the server is back at frame %d, and has %v", back, frames)
				}
			})
		})
	}
}

func TestBackOffBeginsAnewAfterASuccess(t *testing.T) {
	inRig(t, isAway, true, func(r *rig) {
		r.after(30*time.Second, wire.StreamInterrupted)
		r.set(accepts)
		r.after(10*time.Second, wire.StreamLive)
		r.set(answersError)
		r.cut()
		r.after(4*time.Second, wire.StreamInterrupted)
		r.wantAttempts("[0s 1s 3s 7s 15s 23s 31s 41s 43s]")
	})
}

func TestStreamThatNeverWorksEnds(t *testing.T) {
	for name, fault := range faults {
		t.Run(name, func(t *testing.T) {
			want := wire.StreamRefused
			if slices.Contains([]behaviour{isAway, isBlackholed, saysNothing, acceptsAndStalls}, fault) {
				want = wire.StreamUnreachable
			}
			inRig(t, fault, false, func(r *rig) {
				r.after(startTimeout-time.Second, wire.StreamInterrupted)
				r.after(8*time.Second, want)
				if err := <-r.result; err == nil || strings.Contains(err.Error(), key) || fault == answersError && !strings.Contains(err.Error(), "BadName") {
					t.Errorf("got %v", err)
				}
			})
		})
	}
}

func TestServerThatGoesAwayInTheFirstSecondsIsWaitedFor(t *testing.T) {
	inRig(t, accepts, false, func(r *rig) {
		r.after(time.Second, 0)
		r.set(isAway)
		r.cut()
		r.after(time.Minute, wire.StreamInterrupted)
	})
}

func TestSlowConnectionSkipsToKeyframes(t *testing.T) {
	inRig(t, readsSlowly, false, func(r *rig) {
		r.after(2*time.Minute, wire.StreamLive)
		if frames := r.received(); r.frames-frames[len(frames)-1] > 20*maxGroups {
			t.Errorf("the server is at frame %d of %d", frames[len(frames)-1], r.frames)
		}
		r.wantAttempts("[0s]")
	})
}

func TestForbiddenServerIsNotConnectedToAgain(t *testing.T) {
	inRig(t, accepts, true, func(r *rig) {
		r.after(time.Second, 0)
		r.forbidden.Store(true)
		r.after(10*time.Second, wire.StreamLive)
		r.cut()
		if err := <-r.result; err == nil {
			t.Error("no error")
		}
		r.wantAttempts("[0s]")
	})
}

func TestEndDoesNotWaitForTheNextAttempt(t *testing.T) {
	inRig(t, isAway, true, func(r *rig) {
		r.after(16*time.Second, wire.StreamInterrupted)
		r.publisher.End()
		if err := <-r.result; err == nil || time.Since(r.began) != 16*time.Second {
			t.Errorf("%v after %v", err, time.Since(r.began))
		}
	})
}

func TestBadOutputOfTheEncoder(t *testing.T) {
	endless := bytes.Repeat(flvTag(typeVideo, 0, slices.Repeat([]byte{0x27}, 1<<20)...), 8)
	for name, flv := range map[string][]byte{
		"another format": []byte("this is not a video"),
		"an empty tag":   slices.Concat([]byte(fileHeader), flvTag(typeVideo, 0)),
		"one keyframe":   slices.Concat([]byte(fileHeader), flvTag(typeVideo, 0, 0x17, 1), endless),
	} {
		if _, err := New("rtmp://live.example/app/key", Options{}).Write(flv); err == nil {
			t.Errorf("%s is taken", name)
		}
	}
}

func TestCodeThatQuotesTheKeyIsLeftOut(t *testing.T) {
	err := command{name: "_error", transaction: connecting, result: status("error", "no stream "+key)}.refusal()
	if err == nil || strings.Contains(err.Error(), key) {
		t.Errorf("got %v", err)
	}
}

func TestParseTarget(t *testing.T) {
	for url, want := range map[string]string{
		"rtmp://h/app/key":            "{rtmp h h:1935 app key}",
		"rtmps://[::1]/app/k?s=a/b%2": "{rtmps ::1 [::1]:443 app k?s=a/b%2}",
		"rtmp://h:5/app/inst/a/b":     "{rtmp h h:5 app/inst a/b}",
		"rtmp://h/app?token=t/key":    "{rtmp h h:1935 app?token=t key}",
		"rtmp://h/app/mp4:a/b":        "{rtmp h h:1935 app mp4:a/b}",
		"rtmp://h/app":                "{rtmp h h:1935 app }",
	} {
		if got := fmt.Sprint(parseTarget(url)); got != want {
			t.Errorf("%s: %s, want %s", url, got, want)
		}
	}
}

// FuzzServer sends any bytes after the handshake.
func FuzzServer(f *testing.F) {
	f.Add([]byte("\x02\x00\x00\x00\x00\x00\x04\x01\x00\x00\x00\x00\x00\x00\x00\x00"))
	f.Add([]byte("\x03\x00\x00\x00\x00\x00\x0a\x14\x00\x00\x00\x00\x02\x00\x07_result\xc3\x02\x00\x07_result"))
	f.Fuzz(func(t *testing.T, answer []byte) {
		synctest.Test(t, func(t *testing.T) {
			near, far := net.Pipe()
			go func() {
				_, _, _ = handshake.DoServer(far, false)
				go func() { _, _ = new(bytes.Buffer).ReadFrom(far) }()
				_, _ = far.Write(answer)
				_ = far.Close()
			}()
			p := New("rtmp://live.example/app/key", Options{})
			p.dial = func(context.Context, string) (net.Conn, error) { return near, nil }
			_, _ = p.Write(slices.Concat([]byte(fileHeader), flvTag(typeVideo, 0, 0x17, 1)))
			if p.Run(t.Context()) == nil {
				t.Error("no error")
			}
		})
	})
}

func TestSilenceEndsAnAttemptAfterTenSeconds(t *testing.T) {
	for _, fault := range []behaviour{isBlackholed, saysNothing, acceptsAndStalls} {
		inRig(t, fault, true, func(r *rig) {
			r.after(12*time.Second, wire.StreamInterrupted)
			r.wantAttempts("[0s 11s]")
		})
	}
}

func TestStreamIsReportedLiveOnceAfterFiveSeconds(t *testing.T) {
	inRig(t, accepts, false, func(r *rig) {
		r.after(5*time.Second, 0)
		r.after(frameInterval, wire.StreamLive)
		r.state.Store(0)
		r.after(time.Second, 0)
	})
}

func TestRunEndsWithTheEncoder(t *testing.T) {
	for flv, want := range map[string]error{fileHeader: nil, "MP4" + fileHeader[3:]: errNotFLV, fileHeader + string(flvTag(7, 0, 1, 1)): errNotFLV} {
		p := New("rtmp://live.example/app/key", Options{})
		p.dial = nil
		_, _ = p.Write([]byte(flv))
		p.End()
		if err := p.Run(t.Context()); !errors.Is(err, want) {
			t.Errorf("%q: got %v, want %v", flv, err, want)
		}
	}
	inRig(t, accepts, true, func(r *rig) {
		r.after(time.Second, 0)
		_, _ = r.publisher.Write(flvTag(typeVideo, 0, 1))
		if err := <-r.result; !errors.Is(err, errNotFLV) {
			t.Errorf("while connected: got %v, want %v", err, errNotFLV)
		}
	})
}

func TestRunEndsAtOnceWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		silent, _ := net.Pipe()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		start := time.Now()
		if err := withKeyframe("rtmp", silent).Run(ctx); !errors.Is(err, context.DeadlineExceeded) || time.Since(start) != time.Second {
			t.Errorf("got %v after %v, want the context's error after 1s", err, time.Since(start))
		}
	})
}
