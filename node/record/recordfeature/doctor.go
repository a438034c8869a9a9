package recordfeature

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/record/archive"
	"github.com/atoll-mesh/atoll/node/record/ffmpeg"
)

// ffmpegDoctorTime leaves the rest of the doctor's time to the store.
const ffmpegDoctorTime = 4 * time.Second

// facts describes the store of recordings and the operator's ffmpeg.
type facts struct {
	Store    string // folder or URL; "" if recording is off
	StoreErr string // why a test file could not be written, read and deleted
	SpoolErr string // why no new recording can begin
	Waiting  int    // parts of ended recordings that are not stored yet
	Found    archive.Findings

	Bytes, MaxBytes int64
	Evicted         uint64

	FFmpeg     string // "" if it is off
	FFmpegErr  string
	FFmpegSlow bool // the check has no result
}

// examine tries the store and ffmpeg for the doctor.
func (s *Service) examine(ctx context.Context) facts {
	text := func(err error) string {
		if err == nil {
			return ""
		}
		return err.Error()
	}
	f := facts{Store: s.env.Config().Recordings.Store.String(), FFmpeg: s.env.Config().FFmpeg}
	if s.ffmpeg != nil { // first, because a store that is away uses up the time
		checking, cancel := context.WithTimeout(ctx, ffmpegDoctorTime)
		err := s.ffmpeg.Check(checking)
		cancel()
		f.FFmpegErr = text(err)
		f.FFmpegSlow = errors.Is(err, ffmpeg.ErrSlow)
	}
	if s.Archive.Enabled() {
		f.SpoolErr = text(s.Archive.Ready())
		stats := s.Archive.Stats()
		f.Waiting = stats.Waiting
		f.Bytes = stats.StoreBytes
		f.MaxBytes = int64(s.env.Config().Recordings.MaxSize)
		f.Evicted = stats.Evicted
		findings, err := s.Archive.Examine(ctx)
		f.Found = findings
		if text(err) != f.SpoolErr { // it includes the spool
			f.StoreErr = text(err)
		}
	}
	if !s.Archive.Uses(storeLocation(s.env.Config().Recordings)) {
		f.StoreErr = "this node could not open it, and keeps its previous settings for recordings"
	}
	return f
}

func (r facts) checks() (all []doctor.Check) {
	switch {
	case r.Store == "":
	case r.StoreErr != "":
		all = append(all, doctor.Check{
			Status: doctor.Fail, Text: fmt.Sprintf("%s does not work, and %d files wait for it in the data folder: %s", r.Store, r.Waiting, r.StoreErr),
			Remedy: "check the bucket and its credentials, or the folder's owner, free space and ReadWritePaths in the unit; the node keeps the files and tries again",
		})
	default:
		all = append(all, doctor.Check{Status: doctor.OK, Text: r.Store + " works"})
	}
	if r.StoreErr != "" { // it says all there is to say
		r.Found.Unexamined = nil
	}
	all = slices.Concat(all, r.checkSize(), checkBucket(r.Found), checkContents(r.Found))
	if r.SpoolErr != "" {
		all = append(all, doctor.Check{Status: doctor.Fail, Text: "this node cannot begin a recording: " + r.SpoolErr, Remedy: "free space on the disk of --data"})
	}
	switch {
	case r.FFmpeg == "":
	case r.FFmpegSlow:
		all = append(all, doctor.Check{Status: doctor.Warn, Text: r.FFmpeg + " is too slow to be checked", Remedy: "run atoll doctor again when the machine is less busy"})
	case r.FFmpegErr != "":
		all = append(all, doctor.Check{Status: doctor.Fail, Text: "MP4 downloads and live streams fail: " + r.FFmpegErr, Remedy: "set --ffmpeg to an ffmpeg with libx264"})
	default:
		all = append(all, doctor.Check{Status: doctor.OK, Text: r.FFmpeg + " encodes H.264 and AAC"})
	}
	return all
}

func (r facts) checkSize() []doctor.Check {
	if r.MaxBytes == 0 {
		return nil
	}
	c := doctor.Check{Status: doctor.OK, Text: fmt.Sprintf("recordings take %d of %d MB", r.Bytes/1e6, r.MaxBytes/1e6)}
	if r.Evicted > 0 && r.Bytes > r.MaxBytes/2 {
		c.Status = doctor.Warn
		c.Text += fmt.Sprintf(", and %d were deleted before their time", r.Evicted)
		c.Remedy = "raise recordings-max-size, or shorten recordings-max-age"
	}
	return []doctor.Check{c}
}
