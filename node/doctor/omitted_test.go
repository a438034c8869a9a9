package doctor

import (
	"fmt"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/node/cert/acme/issuance"
)

func TestNamesBeyondTheCertificate(t *testing.T) {
	for _, c := range []struct {
		nodes int
		dns   bool
		want  string
	}{{50, false, "is valid"}, {200, true, "is valid"}, {200, false, "leaves out 150, from n050.example.org on"}} {
		view := issuance.View{Domain: "example.org"}
		for i := range c.nodes {
			host := fmt.Sprintf("n%03d.example.org", i)
			view.Nodes = append(view.Nodes, issuance.Node{DirectoryHash: 1, DNS: c.dns, Host: host})
		}
		f := Facts{Domain: view.Domain, Certificate: Certificate{FromACME: true, NotAfter: noon.AddDate(0, 2, 0)}}
		f.ACME.Next = issuance.Next(view, issuance.Certificate{}, issuance.Order{})
		got := checkCertificate(noon, f)[0]
		if !strings.Contains(got.Text, c.want) || got.Status != OK && !strings.Contains(got.Remedy, "wildcard") {
			t.Errorf("%+v: %+v", c, got)
		}
	}
}
