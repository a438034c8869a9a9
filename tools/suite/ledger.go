package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"time"
)

// result is what the ledger knows of a job.
type result struct {
	Commit   string        `json:"commit,omitempty"` // at which it last passed
	Passed   time.Time     `json:"passed,omitzero"`
	Duration time.Duration `json:"duration"`
	// FailedSeed is that of the last run, if it failed. The job keeps this seed until it passes.
	FailedSeed uint32 `json:"failedSeed,omitempty"`
}

type ledger struct {
	file    string
	results map[string]result // by the job's key
}

func openLedger(file string) (*ledger, error) {
	l := &ledger{file: file, results: map[string]result{}}
	text, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(text, &l.results)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read the ledger %s: %w", file, err)
	}
	return l, nil
}

// record keeps what other parts have written in the meantime.
func (l *ledger) record(j job, r result) error {
	current, err := openLedger(l.file)
	if err != nil {
		return err
	}
	l.results = current.results
	l.results[j.key()] = r
	text, err := json.MarshalIndent(l.results, "", "\t")
	if err != nil {
		return err
	}
	temporary := l.file + "." + j.part
	if err := os.WriteFile(temporary, text, 0o644); err != nil {
		return fmt.Errorf("write the ledger: %w", err)
	}
	return os.Rename(temporary, l.file)
}

func (l *ledger) print(out io.Writer, all parts) {
	for _, part := range slices.Sorted(maps.Keys(all)) {
		for _, j := range all[part] {
			r := l.results[j.key()]
			passed := "never"
			if r.Commit != "" {
				passed = r.Passed.Format(time.DateOnly) + " " + r.Commit
			}
			if r.FailedSeed != 0 {
				passed += ", now FAILS"
			}
			fmt.Fprintf(out, "%-8s %-36s %s\n", part, passed, j.name)
		}
	}
}
