package feature

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/atoll-mesh/atoll/node/doctor"
)

func TestFeatureWaitsForTheClusterVersion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var version atomic.Int64
		version.Store(18)
		running := make(chan struct{}, 1)
		add := func(r Routes) { r.HandleFunc("/api/quiz", func(http.ResponseWriter, *http.Request) {}) }
		quiz := Feature{
			Name: "quiz", Version: 19, Public: add, Admin: add, Peers: add,
			Checks: func(context.Context) []doctor.Check { return []doctor.Check{{Status: doctor.OK}} },
			Run:    func(context.Context) { running <- struct{}{} },
		}
		s := Set{All: []Feature{quiz, {Name: "empty"}}, Require: func(name string, needed int) error {
			if version.Load() < int64(needed) {
				return errors.New(name + " waits for n2")
			}
			return nil
		}}
		ports := []Routes{s.Public(), s.Admin(), s.Peers()}
		expect := func(code int, status doctor.Status, text string) {
			t.Helper()
			for _, routes := range ports {
				w := httptest.NewRecorder()
				routes["/api/quiz"].ServeHTTP(w, nil)
				if w.Code != code || strings.TrimSpace(w.Body.String()) != text {
					t.Errorf("got %d %q, want %d %q", w.Code, w.Body, code, text)
				}
			}
			if got := s.Checks(t.Context()); len(got) != 1 || got[0].Status != status || got[0].Text != text {
				t.Errorf("got %+v, want %s %q", got, status, text)
			}
		}

		go s.Run(t.Context())
		synctest.Wait()
		if len(running) > 0 {
			t.Error("the feature runs too early")
		}
		expect(http.StatusServiceUnavailable, doctor.Warn, "quiz waits for n2")
		version.Store(19)
		<-running
		expect(http.StatusOK, doctor.OK, "")
	})
}

func TestChecksRunTogetherAndKeepTheirOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		done := make(chan struct{})
		slow := func(context.Context) []doctor.Check {
			<-done
			return []doctor.Check{{}}
		}
		quick := func(context.Context) []doctor.Check {
			close(done)
			return []doctor.Check{{Area: "own"}}
		}
		got := Set{All: []Feature{{Name: "slow", Checks: slow}, {Name: "quick", Checks: quick}}}.Checks(t.Context())
		if want := []doctor.Check{{Area: "slow"}, {Area: "own"}}; !slices.Equal(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	})
}

func TestOpenContinuesAfterAnError(t *testing.T) {
	closed := 0
	with := func(err error) Open {
		return func(*Env) (Feature, error) { return Feature{Close: func() { closed++ }}, err }
	}
	var s Set
	err := s.Open(new(Env), []Open{with(context.Canceled), with(nil), with(errors.ErrUnsupported)})
	s.Close()
	if !errors.Is(err, context.Canceled) || !errors.Is(err, errors.ErrUnsupported) || closed != 1 {
		t.Errorf("got %v, and %d features were closed", err, closed)
	}
}
