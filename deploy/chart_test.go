package deploy

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
)

// chart is what helm makes of the chart.
type chart struct {
	nodes    nodesManifest
	settings settingsManifest
	service  serviceManifest
	budget   budgetManifest
}

// render decodes what helm makes of the chart, strictly. It takes assignments, and files of values by their path.
func render(t *testing.T, set ...string) (c chart) {
	t.Helper()
	helm, err := exec.LookPath("helm")
	if err != nil {
		t.Skip("helm is not installed: tools/lab/install.sh gets it")
	}
	args := []string{"template", "atoll", "helm", "--namespace", "atoll"}
	for _, s := range set {
		if filepath.IsAbs(s) {
			args = append(args, "--values", s)
		} else {
			args = append(args, "--set", s)
		}
	}
	out, err := exec.CommandContext(t.Context(), helm, args...).Output()
	if err != nil {
		t.Fatalf("helm %q: %v", args, err)
	}
	objects := strings.Split(string(out), "\n---\n")
	for _, text := range objects {
		var is Object
		if err := yaml.Unmarshal([]byte(text), &is); err != nil {
			t.Fatalf("%v: %s", err, text)
		}
		into := map[string]any{
			"apps/v1 StatefulSet": &c.nodes, "v1 ConfigMap": &c.settings, "v1 Service": &c.service, "policy/v1 PodDisruptionBudget": &c.budget,
		}[is.APIVersion+" "+is.Kind]
		if into == nil || is.Metadata.Name == "" || is.Metadata.Namespace != "atoll" {
			t.Errorf("%+v", is)
			continue
		}
		if err := yaml.UnmarshalWithOptions([]byte(text), into, yaml.Strict()); err != nil {
			t.Errorf("%v: %s", err, text)
		}
	}
	if len(objects) != 4 {
		t.Errorf("%d objects", len(objects))
	}
	return c
}

// nodeOf returns the environment of a pod's node. Its files are in a folder here.
func (c chart) nodeOf(t *testing.T) []string {
	t.Helper()
	folder := etc(t, "")
	text := strings.ReplaceAll(c.settings.Data["atoll.yaml"], "/etc/atoll", folder)
	must(t, os.WriteFile(filepath.Join(folder, "atoll.yaml"), []byte(text), 0o600))
	for from, to := range map[string]string{"tls.crt": "tls/fullchain.pem", "tls.key": "tls/privkey.pem"} {
		must(t, os.Symlink(filepath.Join(folder, to), filepath.Join(folder, from)))
	}
	return environment(t, c.nodes.Spec.Template.Spec.Containers[0], strings.NewReplacer("/run/atoll", folder, "/etc/atoll", folder, "/run/tls", folder))
}

// TestChartRunsNodes: the chart gives pods like those of the manifests.
func TestChartRunsNodes(t *testing.T) {
	c := render(t)
	runANode(t, c.nodes, c.service, c.budget, c.nodeOf(t))
	mayLittle(t, c.nodes)
	if cfg := load(t, "chart", nil, c.nodeOf(t)); cfg.Region != "eu" || !cfg.HTTP.Off || cfg.HTTPS.Port != 443 {
		t.Errorf("%+v", cfg)
	}
}

// TestChartTakesSettings: whatever a settings file may have, and a certificate.
func TestChartTakesSettings(t *testing.T) {
	plain := render(t)
	c := render(t, "settings.domain=meet.example.org", "settings.join=192.0.2.7", "tlsSecretName=certificate", "replicas=5", "image=example.org/a:1")
	cfg := load(t, "chart", nil, c.nodeOf(t))
	if cfg.Domain != "meet.example.org" || cfg.TLSCert == "" || !slices.Equal(cfg.Join, []string{"atoll-mesh.atoll.svc.cluster.local", "192.0.2.7"}) {
		t.Errorf("%+v", cfg)
	}
	if c.nodes.Spec.Replicas != 5 || c.nodes.Spec.Template.Spec.Containers[0].Image != "example.org/a:1" {
		t.Errorf("%+v", c.nodes.Spec)
	}
	if note := "atoll/settings"; c.nodes.Spec.Template.Metadata.Annotations[note] == plain.nodes.Spec.Template.Metadata.Annotations[note] {
		t.Error("pods would go on with the settings of before")
	}
}

// values returns a file with the example of kubernetes.md that has a word.
func values(t *testing.T, word string) string {
	t.Helper()
	for _, b := range block.FindAllStringSubmatch(manual(t)["deploy/docs/install/kubernetes.md"], -1) {
		if b[1] == "values" && strings.Contains(b[2], word) {
			file := filepath.Join(t.TempDir(), "values.yaml")
			must(t, os.WriteFile(file, []byte(b[2]), 0o600))
			return file
		}
	}
	t.Fatalf("no example with %s", word)
	return ""
}

// TestChartPortsMove: host ports, probes, the service and draining follow the settings.
func TestChartPortsMove(t *testing.T) {
	for _, set := range [][]string{
		{values(t, "mesh:")},
		{"settings.domain=a.example", "settings.https=null", "settings.http=:80", "settings.turn=false", "settings.media=:20000", "settings.admin=[::1]:9191"},
		{"settings.domain=a.example", "settings.http=null", "settings.https=off", "settings.turn=:3479"},
	} {
		c := render(t, set...)
		environ := c.nodeOf(t)
		cfg, pod := load(t, "chart", nil, environ), c.nodes.Spec.Template.Spec.Containers[0]
		var listed []string
		for _, port := range pod.Ports {
			listed = append(listed, strconv.Itoa(port.HostPort)+"/"+strings.ToLower(port.Protocol))
		}
		if slices.Sort(listed); !slices.Equal(listed, ports(cfg)) {
			t.Errorf("%q: host ports %q, the node listens on %q", set, listed, ports(cfg))
		}
		for _, q := range []probe{pod.StartupProbe, pod.ReadinessProbe, pod.LivenessProbe} {
			if q.HTTPGet.Host != cfg.Admin.Host || q.HTTPGet.Port != int(cfg.Admin.Port) {
				t.Errorf("%q: probe %+v, the admin API is at %v", set, q.HTTPGet, cfg.Admin)
			}
		}
		if cfg.Given("admin") && !slices.Contains(environ, "ATOLL_ADMIN="+cfg.Admin.String()) {
			t.Errorf("%q: atoll drain does not find the node at %v", set, cfg.Admin)
		}
		if port := int(cfg.Mesh.Port); c.service.Spec.Ports[0].Port != port || port != 7946 && !strings.HasSuffix(cfg.Join[0], ":"+strconv.Itoa(port)) {
			t.Errorf("%q: service %+v, join %q", set, c.service.Spec.Ports, cfg.Join)
		}
	}
}

// TestChartFitsAKubernetesCluster: where pods run, and what they are given.
func TestChartFitsAKubernetesCluster(t *testing.T) {
	c := render(t, values(t, "mesh:"), values(t, "login:"), "imagePullSecrets[0].name=registry", "storageClassName=local", "storageSize=1Gi", "clusterDomain=k8s.example")
	p, claim := c.nodes.Spec.Template.Spec, c.nodes.Spec.VolumeClaimTemplates[0].Spec
	if len(p.NodeSelector) != 1 || len(p.Tolerations) != 1 || len(p.ImagePullSecrets) != 1 || claim.StorageClassName != "local" || claim.Resources.Requests["storage"] != "1Gi" {
		t.Errorf("pod %+v, claim %+v", p, claim)
	}
	pod := p.Containers[0]
	if p.Volumes[len(p.Volumes)-1].ConfigMap.Name != "atoll-files" || pod.VolumeMounts[len(pod.VolumeMounts)-1].MountPath != "/files" || pod.Env[len(pod.Env)-1].Name != "HTTPS_PROXY" {
		t.Errorf("volumes %+v, container %+v", p.Volumes, pod)
	}
	folder := t.TempDir()
	for name, text := range map[string]string{"accounts": "", "token-secret": strings.Repeat("x", 32), "logo.svg": "<svg/>"} {
		must(t, os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600))
	}
	c.settings.Data["atoll.yaml"] = strings.NewReplacer("/data/node", folder, "/run/atoll", folder, "/files", folder).Replace(c.settings.Data["atoll.yaml"])
	if cfg := load(t, "chart", nil, c.nodeOf(t)); len(cfg.Login.Tokens) != 1 || !slices.Equal(cfg.Join, []string{"atoll-mesh.atoll.svc.k8s.example:17946"}) {
		t.Errorf("log-in %+v, join %q", cfg.Login, cfg.Join)
	}
}
