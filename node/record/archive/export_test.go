package archive

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/record/archive/reconcile"
	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/render"
	"github.com/atoll-mesh/atoll/node/record/tracks"
)

const encoded = "what the encoder sent"

// recordEncoder records a minute with an encoder on stage and a camera beside it.
func recordEncoder(n *node, id bitstream.Codec) {
	r := n.record(testID)
	var w tracks.Writer
	w.Layout(time.Second, tracks.Layout{Stage: 1, StageCodec: id, Grid: []tracks.Track{1, 2}})
	w.Frame(1, bitstream.Frame{At: time.Second, Codec: id, Keyframe: true, Data: []byte(encoded)})
	if err := r.part.WriteTracks(w.Take()); err != nil {
		r.t.Fatal(err)
	}
	pass(time.Minute)
	r.close(true)
	pass(time.Second)
}

func (n *node) wantInfo(want string) {
	n.cluster.t.Helper()
	if got := n.get(testID, fileInfo).Body.String(); !strings.Contains(got, want) {
		n.cluster.t.Errorf("info.json is %s, want %s", got, want)
	}
}

func TestH264IsConvertedWhereThereIsFFmpeg(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		a, b := c.add(), c.add(func(cfg *Config) { cfg.Export = new(slowExporter) })
		recordEncoder(a, bitstream.H264)
		a.wantInfo(`"mp4":false,"play":"video.webm"`)
		a.wantVideo(testID, time.Minute)
		b.wantInfo(`"mp4":true,"grid":true,"converted":true,"play":"video.mp4"`)
		for file, kind := range map[string]string{fileWebM: "webm", fileMP4: "mp4", fileMP4 + "?layout=grid": "grid"} {
			wantStatus(t, b.get(testID, file), http.StatusAccepted)
			pass(61 * time.Second)
			if w := b.get(testID, file); !strings.HasPrefix(w.Body.String(), kind) {
				t.Errorf("%s: status %d with %.8q", file, w.Code, w.Body)
			}
		}
		wantStatus(t, b.get(testID, fileMP4+"?layout=mosaic"), http.StatusBadRequest)
		recordFor(time.Minute, otherID, a)
		pass(time.Second)
		wantStatus(t, b.get(otherID, fileMP4+"?layout=grid"), http.StatusNotFound)

		left := func() int { return len(files(t, ".tracks", a.cfg.Store.Folder)) + len(files(t, ".webm", b.cfg.Spool)) }
		before := left()
		if _, err := b.Delete(t.Context(), testID); err != nil || before != 2 || left() != 0 {
			t.Errorf("%d of %d files are left: %v", left(), before, err)
		}
	})
}

func TestAV1NeedsNoFFmpeg(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		a, b := c.add(), c.add()
		recordEncoder(a, bitstream.AV1)
		b.wantInfo(`"mp4":false,"converted":true,"play":"video.webm"`)
		wantStatus(t, b.get(testID, fileWebM), http.StatusAccepted)
		pass(time.Second)
		if video := b.get(testID, fileWebM).Body.Bytes(); !bytes.Contains(video, []byte("V_AV1")) || !bytes.Contains(video, []byte(encoded)) {
			t.Errorf("the file of %d bytes lacks the encoder's video", len(video))
		}
	})
}

func TestStoredFileStandsInForAFailedConversion(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		exporter := new(slowExporter)
		exporter.fail.Store(true)
		a := c.add(func(cfg *Config) { cfg.Export = exporter })
		recordEncoder(a, bitstream.H264)
		wantStatus(t, a.get(testID, fileWebM), http.StatusAccepted)
		pass(61 * time.Second)
		a.wantVideo(testID, time.Minute)
		pass(failureLifetime)
		wantStatus(t, a.get(testID, fileWebM), http.StatusAccepted)
	})
}

func onStage(id bitstream.Codec) func(*reconcile.Copy) {
	return func(c *reconcile.Copy) { c.Tracks.Stage, c.TracksBytes = []string{id.String()}, 5 }
}

// captionExporter takes a second to write how many captions and bytes of tracks it was given.
type captionExporter struct{}

func (captionExporter) Export(ctx context.Context, kind render.Kind, src render.Source, dst string) error {
	sleep(ctx, time.Second, nil)
	return os.WriteFile(dst, fmt.Appendf(nil, "%s %d %d", kind, len(src.Captions), src.Tracks.Size()), 0o600)
}

func withExporter(t *testing.T, test func(t *testing.T, n *solo)) {
	withPeer(t, func(t *testing.T, n *solo) {
		n.answer(opFind, having(copyIn(reconcile.Stored, onStage(bitstream.AV1))))
		wantStatus(t, n.get(testID, fileMP4), http.StatusAccepted)
		pass(0)
		test(t, n)
	}, func(cfg *Config) { cfg.Export = captionExporter{} })
}

func TestOneExportRunsAtATimeAndLastsADayFromItsLastUse(t *testing.T) {
	withExporter(t, func(t *testing.T, n *solo) {
		n.wantInfo(`"mp4":true,"converted":true,"play":"video.webm"`)
		wantStatus(t, n.get(testID, fileWebM), http.StatusAccepted)
		n.wantRequests(opRead, 3)
		equal(t, "timeline", n.get(testID, fileTimeline).Body.String(), peerFile)
		for range 2 {
			pass(24*time.Hour - 1)
			n.replyTo(task{Op: opDelete, ID: otherID})
			w := n.get(testID, fileMP4+"?layout=speaker")
			equal(t, "response", w.Header().Get("Content-Type")+" "+w.Body.String(), "video/mp4 mp4 1 5")
		}
		equal(t, "audited", n.trail[1].Action, audit.DownloadRecording)
		pass(24*time.Hour - time.Minute)
		n.run()
		pass(time.Minute - 1)
		equal(t, "files", len(files(t, ".mp4", n.cfg.Spool)), 1)
		pass(1)
		wantError(t, os.Remove(n.spool.TempDir()), "") // only if it is empty
	})
}

func TestLostExportIsMadeAgainAndAFailureLastsAMinute(t *testing.T) {
	withExporter(t, func(t *testing.T, n *solo) {
		pass(time.Second)
		wantError(t, os.RemoveAll(n.spool.TempDir()), "")
		n.answer(opFind, having(copyIn(reconcile.Stored, func(c *reconcile.Copy) { c.Bytes = 1 << 60 })))
		wantStatus(t, n.get(testID, fileMP4), http.StatusAccepted)
		pass(time.Minute - 1)
		wantStatus(t, n.get(testID, fileMP4), http.StatusInternalServerError)
		pass(1)
		wantStatus(t, n.get(testID, fileMP4), http.StatusAccepted)
		n.wantRequests(opRead, 3) // nothing is fetched that does not fit
	})
}

func TestDeletionLeavesNoFileOfARunningExport(t *testing.T) {
	withExporter(t, func(t *testing.T, n *solo) {
		n.answer(opList, reply{Deleted: []string{testID}})
		n.sweep(t.Context())
		wantDuration(t, 0, n.workers.Wait)
		wantStatus(t, n.get(testID, fileMP4), http.StatusAccepted)
		wantError(t, n.spool.MarkDeleted(testID), "")
		wantDuration(t, time.Second, n.workers.Wait)
		equal(t, "files", files(t, ".mp4", n.cfg.Spool), nil)
	})
}

func TestLeastRecentlyUsedExportsMakeRoom(t *testing.T) {
	withPeer(t, func(t *testing.T, n *solo) {
		wantKept := func(want int, sizes ...int64) {
			t.Helper()
			for i, size := range sizes {
				expires := time.Now().Add(time.Hour - time.Duration(i))
				n.exports.files[exportKey{id: numberedID(i)}] = &export{name: "a.mp4", cancel: func() {}, done: true, size: size, expires: expires}
			}
			n.exports.trim()
			for i := range sizes {
				equal(t, fmt.Sprint("kept ", i), n.exports.files[exportKey{id: numberedID(i)}] != nil, i < want)
			}
		}
		wantKept(64, make([]int64, 65)...)
		wantKept(2, 3<<30, 1<<30, 1)
		wantKept(1, 5<<30, 1)
		wantError(t, os.RemoveAll(n.cfg.Spool), "")
		n.spool.Probe()
		wantKept(1, 1, 1)
	})
}
