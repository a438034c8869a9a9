// Package leavefeature lets the operator end a person's access, whatever the login method, and pass on what the person
// owned. It serves atoll user remove, logout and readmit, and tells the doctor of rooms without an owner.
//
// A request changes nothing unless it is clear whom it names. After a failure it can be repeated.
package leavefeature

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/atoll-mesh/atoll/node/feature"
)

// Path is followed by remove, logout or readmit.
const Path = "/api/v1/users/"

const maxRequestBytes = 8 << 10

// Request names people as package naming reads them.
type Request struct {
	Person    string `json:"person"`
	Successor string `json:"successor,omitempty"` // only for remove
}

// Report says what a request has done, and names people by their keys.
type Report struct {
	Person     string   `json:"person"`
	Successor  string   `json:"successor,omitempty"`
	Rooms      []Room   `json:"rooms,omitempty"`      // now the successor's, or else the operator's
	Recordings int      `json:"recordings,omitempty"` // passed to the successor, besides those of the rooms
	Warnings   []string `json:"warnings,omitempty"`
}

func (r *Report) warnf(format string, args ...any) {
	r.Warnings = append(r.Warnings, fmt.Sprintf(format, args...))
}

// refusal is an error in the request.
type refusal struct{ error }

func refusef(format string, args ...any) error { return refusal{fmt.Errorf(format, args...)} }

type service struct{ *feature.Env }

// Open is a [feature.Open].
func Open(env *feature.Env) (feature.Feature, error) {
	s := service{env}
	return feature.Feature{
		Name:   "owners",
		Checks: s.checkOwners,
		Admin: func(r feature.Routes) {
			r.Handle("POST "+Path+"remove", s.handler(s.remove))
			r.Handle("POST "+Path+"logout", s.handler(s.logOut))
			r.Handle("POST "+Path+"readmit", s.handler(s.readmit))
		},
		Peers: func(r feature.Routes) { s.confirmation().Serve(r) },
	}, nil
}

// action acts on the people of a report, and completes it.
type action func(context.Context, *Report) error

func (s service) handler(act action) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var request Request
		decoder := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxRequestBytes))
		decoder.DisallowUnknownFields()
		err := decoder.Decode(&request)
		if err != nil || request.Successor != "" && r.URL.Path != Path+"remove" {
			http.Error(w, `want {"person": ...}, and a "successor" only for remove`, http.StatusBadRequest)
			return
		}
		report, err := s.perform(r.Context(), request, act)
		switch {
		case errors.As(err, new(refusal)):
			http.Error(w, err.Error(), http.StatusBadRequest)
		case err != nil:
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		default:
			w.Header().Set("Content-Type", "application/json")
			_ = json.NewEncoder(w).Encode(report) // fails only when the client is gone
		}
	}
}

func (s service) perform(ctx context.Context, request Request, act action) (r Report, err error) {
	r.Person, err = s.find(ctx, request.Person)
	if err != nil {
		return r, err
	}
	if request.Successor != "" {
		r.Successor, err = s.findSuccessor(ctx, request.Successor, r.Person)
		if err != nil {
			return r, fmt.Errorf("successor: %w", err)
		}
	}
	for _, key := range []string{r.Person, r.Successor} {
		if key != "" && !s.isSeen(key) {
			r.warnf("no login of %s is on record; check the spelling", key)
		}
	}
	err = act(ctx, &r)
	if err == nil {
		s.confirm(ctx, &r)
	}
	return r, err
}
