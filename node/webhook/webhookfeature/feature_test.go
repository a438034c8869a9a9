package webhookfeature

import (
	"net/url"
	"testing"

	"github.com/atoll-mesh/atoll/node/webhook"
)

func TestMetricsNeedAReceiver(t *testing.T) {
	service := webhook.New(webhook.Config{})
	group := metrics(service)
	for _, receiver := range []*url.URL{{Scheme: "http", Host: "hooks.example"}, nil} {
		service.SetReceiver(receiver, nil)
		if families, err := group.Gather(); err != nil || (len(families) > 0) != (receiver != nil) {
			t.Errorf("with the receiver %v: %d metrics, %v", receiver, len(families), err)
		}
	}
}
