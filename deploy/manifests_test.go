package deploy

import (
	"cmp"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// The parts of the Kubernetes API that the manifests use, field for field. A field that is not here is an error: a typing
// mistake in a manifest would be taken for the default by an API server of mild manners.
type (
	meta struct {
		Name        string            `yaml:"name"`
		Namespace   string            `yaml:"namespace"`
		Labels      map[string]string `yaml:"labels"`
		Annotations map[string]string `yaml:"annotations"`
	}
	Object struct {
		APIVersion string `yaml:"apiVersion"`
		Kind       string `yaml:"kind"`
		Metadata   meta   `yaml:"metadata"`
	}
	selector struct {
		MatchLabels      map[string]string `yaml:"matchLabels"`
		MatchExpressions []struct {
			Key, Operator string
			Values        []string
		} `yaml:"matchExpressions"`
	}
	secretManifest struct {
		Object     `yaml:",inline"`
		Type       string            `yaml:"type"`
		StringData map[string]string `yaml:"stringData"`
		Data       map[string]string `yaml:"data"`
	}
	settingsManifest struct {
		Object `yaml:",inline"`
		Data   map[string]string `yaml:"data"`
	}
	serviceManifest struct {
		Object `yaml:",inline"`
		Spec   struct {
			ClusterIP                string            `yaml:"clusterIP"`
			PublishNotReadyAddresses bool              `yaml:"publishNotReadyAddresses"`
			Selector                 map[string]string `yaml:"selector"`
			Ports                    []struct {
				Name     string `yaml:"name"`
				Port     int    `yaml:"port"`
				Protocol string `yaml:"protocol"`
			} `yaml:"ports"`
		} `yaml:"spec"`
	}
	budgetManifest struct {
		Object `yaml:",inline"`
		Spec   struct {
			MaxUnavailable             int      `yaml:"maxUnavailable"`
			UnhealthyPodEvictionPolicy string   `yaml:"unhealthyPodEvictionPolicy"`
			Selector                   selector `yaml:"selector"`
		} `yaml:"spec"`
	}
	kustomization struct {
		APIVersion string   `yaml:"apiVersion"`
		Kind       string   `yaml:"kind"`
		Namespace  string   `yaml:"namespace"`
		Resources  []string `yaml:"resources"`
	}
	nodesManifest struct {
		Object `yaml:",inline"`
		Spec   struct {
			ServiceName         string   `yaml:"serviceName"`
			Replicas            int      `yaml:"replicas"`
			PodManagementPolicy string   `yaml:"podManagementPolicy"`
			Selector            selector `yaml:"selector"`
			UpdateStrategy      struct {
				Type string `yaml:"type"`
			} `yaml:"updateStrategy"`
			MinReadySeconds int `yaml:"minReadySeconds"`
			Template        struct {
				Metadata meta `yaml:"metadata"`
				Spec     pod  `yaml:"spec"`
			} `yaml:"template"`
			VolumeClaimTemplates []struct {
				Metadata meta `yaml:"metadata"`
				Spec     struct {
					StorageClassName string   `yaml:"storageClassName"`
					AccessModes      []string `yaml:"accessModes"`
					Resources        struct {
						Requests map[string]string `yaml:"requests"`
					} `yaml:"resources"`
				} `yaml:"spec"`
			} `yaml:"volumeClaimTemplates"`
		} `yaml:"spec"`
	}
	pod struct {
		HostNetwork                   bool   `yaml:"hostNetwork"`
		DNSPolicy                     string `yaml:"dnsPolicy"`
		AutomountServiceAccountToken  *bool  `yaml:"automountServiceAccountToken"`
		EnableServiceLinks            *bool  `yaml:"enableServiceLinks"`
		TerminationGracePeriodSeconds int    `yaml:"terminationGracePeriodSeconds"`
		Affinity                      struct {
			NodeAffinity    map[string]any `yaml:"nodeAffinity"`
			PodAntiAffinity struct {
				Required []struct {
					TopologyKey   string   `yaml:"topologyKey"`
					LabelSelector selector `yaml:"labelSelector"`
				} `yaml:"requiredDuringSchedulingIgnoredDuringExecution"`
			} `yaml:"podAntiAffinity"`
		} `yaml:"affinity"`
		SecurityContext struct {
			RunAsNonRoot        bool   `yaml:"runAsNonRoot"`
			RunAsUser           int    `yaml:"runAsUser"`
			RunAsGroup          int    `yaml:"runAsGroup"`
			FSGroup             int    `yaml:"fsGroup"`
			FSGroupChangePolicy string `yaml:"fsGroupChangePolicy"`
			SeccompProfile      struct {
				Type string `yaml:"type"`
			} `yaml:"seccompProfile"`
		} `yaml:"securityContext"`
		PriorityClassName  string `yaml:"priorityClassName"`
		ServiceAccountName string `yaml:"serviceAccountName"`
		Spread             []struct {
			TopologyKey   string   `yaml:"topologyKey"`
			LabelSelector selector `yaml:"labelSelector"`
		} `yaml:"topologySpreadConstraints"`
		NodeSelector     map[string]string                `yaml:"nodeSelector"`
		Tolerations      []struct{ Key, Operator string } `yaml:"tolerations"`
		ImagePullSecrets []struct{ Name string }          `yaml:"imagePullSecrets"`
		Containers       []container                      `yaml:"containers"`
		Volumes          []struct {
			Name   string `yaml:"name"`
			Secret struct {
				SecretName  string `yaml:"secretName"`
				DefaultMode int    `yaml:"defaultMode"`
			} `yaml:"secret"`
			ConfigMap struct {
				Name string `yaml:"name"`
			} `yaml:"configMap"`
			Projected struct {
				DefaultMode int                                `yaml:"defaultMode"`
				Sources     []map[string]struct{ Name string } `yaml:"sources"`
			} `yaml:"projected"`
		} `yaml:"volumes"`
	}
	container struct {
		Name            string `yaml:"name"`
		Image           string `yaml:"image"`
		ImagePullPolicy string `yaml:"imagePullPolicy"`
		Env             []struct {
			Name      string `yaml:"name"`
			Value     string `yaml:"value"`
			ValueFrom struct {
				FieldRef struct {
					FieldPath string `yaml:"fieldPath"`
				} `yaml:"fieldRef"`
			} `yaml:"valueFrom"`
		} `yaml:"env"`
		Ports []struct {
			Name          string `yaml:"name"`
			ContainerPort int    `yaml:"containerPort"`
			HostPort      int    `yaml:"hostPort"`
			Protocol      string `yaml:"protocol"`
		} `yaml:"ports"`
		StartupProbe   probe `yaml:"startupProbe"`
		ReadinessProbe probe `yaml:"readinessProbe"`
		LivenessProbe  probe `yaml:"livenessProbe"`
		Lifecycle      struct {
			PreStop struct {
				Exec struct {
					Command []string `yaml:"command"`
				} `yaml:"exec"`
			} `yaml:"preStop"`
		} `yaml:"lifecycle"`
		Resources struct {
			Requests map[string]string `yaml:"requests"`
			Limits   map[string]string `yaml:"limits"`
		} `yaml:"resources"`
		SecurityContext struct {
			AllowPrivilegeEscalation bool `yaml:"allowPrivilegeEscalation"`
			ReadOnlyRootFilesystem   bool `yaml:"readOnlyRootFilesystem"`
			Capabilities             struct {
				Drop []string `yaml:"drop"`
				Add  []string `yaml:"add"`
			} `yaml:"capabilities"`
		} `yaml:"securityContext"`
		VolumeMounts []struct {
			Name      string `yaml:"name"`
			MountPath string `yaml:"mountPath"`
			ReadOnly  bool   `yaml:"readOnly"`
		} `yaml:"volumeMounts"`
	}
	probe struct {
		HTTPGet struct {
			Host string `yaml:"host"`
			Port int    `yaml:"port"`
			Path string `yaml:"path"`
		} `yaml:"httpGet"`
		PeriodSeconds    int `yaml:"periodSeconds"`
		TimeoutSeconds   int `yaml:"timeoutSeconds"`
		FailureThreshold int `yaml:"failureThreshold"`
	}
)

// manifest reads one, strictly, and checks what it says it is.
func manifest(t *testing.T, file, is string, value any, of func() Object) {
	t.Helper()
	decodeYAML(t, filepath.Join("kubernetes", file), value)
	k := of()
	if got := k.APIVersion + " " + k.Kind; got != is || k.Metadata.Name == "" || k.Kind != "Namespace" && k.Metadata.Namespace != "atoll" {
		t.Errorf("%s: %s %q in %q, want %s", file, got, k.Metadata.Name, k.Metadata.Namespace, is)
	}
}

// TestManifestsAreComplete: the kustomization applies every manifest but the secret, which holds none.
func TestManifestsAreComplete(t *testing.T) {
	var k kustomization
	decodeYAML(t, "kubernetes/kustomization.yaml", &k)
	files, err := filepath.Glob("kubernetes/*.yaml")
	must(t, err)
	for _, path := range files {
		file := filepath.Base(path)
		if applied := slices.Contains(k.Resources, file); applied == (file == "secret.yaml" || file == "kustomization.yaml") {
			t.Errorf("%s: applied %v", file, applied)
		}
	}
	if len(k.Resources) != len(files)-2 || k.APIVersion != "kustomize.config.k8s.io/v1beta1" || k.Kind != "Kustomization" || k.Namespace != "atoll" {
		t.Errorf("%+v", k)
	}
	var namespace Object
	manifest(t, "namespace.yaml", "v1 Namespace", &namespace, func() Object { return namespace })
	if namespace.Metadata.Name != "atoll" {
		t.Errorf("namespace %q", namespace.Metadata.Name)
	}
	var secret secretManifest
	manifest(t, "secret.yaml", "v1 Secret", &secret, func() Object { return secret.Object })
	if _, err := identity.ParseSecret(secret.StringData["secret"]); err == nil {
		t.Error("the manifest holds a secret that everybody knows")
	}
}

// TestPodsRunANode: what Kubernetes gives the container is a configuration of a node that finds the others.
func TestPodsRunANode(t *testing.T) {
	var c chart
	manifest(t, "nodes.yaml", "apps/v1 StatefulSet", &c.nodes, func() Object { return c.nodes.Object })
	manifest(t, "settings.yaml", "v1 ConfigMap", &c.settings, func() Object { return c.settings.Object })
	manifest(t, "service.yaml", "v1 Service", &c.service, func() Object { return c.service.Object })
	manifest(t, "budget.yaml", "policy/v1 PodDisruptionBudget", &c.budget, func() Object { return c.budget.Object })
	runANode(t, c.nodes, c.service, c.budget, c.nodeOf(t))
	mayLittle(t, c.nodes)
}

// machine is where the pods of the tests run.
var machine = map[string]string{"spec.nodeName": "worker-1", "status.hostIP": "10.0.0.5", "metadata.name": "atoll-0"}

// environment returns the variables of a container as the kubelet expands them. Its folders are others here.
func environment(t *testing.T, c container, here *strings.Replacer) (all []string) {
	t.Helper()
	var earlier []string
	for _, e := range c.Env {
		value := cmp.Or(machine[e.ValueFrom.FieldRef.FieldPath], strings.NewReplacer(earlier...).Replace(e.Value))
		if value == "" || slices.Contains(earlier, "$("+e.Name+")") {
			t.Errorf("%s has no value, or two", e.Name)
		}
		earlier = append(earlier, "$("+e.Name+")", value)
		all = append(all, e.Name+"="+here.Replace(value))
	}
	return all
}

// runANode checks that pods with an environment are nodes that find each other.
func runANode(t *testing.T, nodes nodesManifest, service serviceManifest, budget budgetManifest, environ []string) {
	t.Helper()
	p := nodes.Spec.Template.Spec
	c := p.Containers[0]
	cfg := load(t, "pod", nil, environ)
	if cfg.Given("advertise") {
		t.Error("a pod is told an address, which is the private one at most providers, and looks for no other")
	}

	var listed []string
	var scraped string
	for _, port := range c.Ports {
		if port.HostPort != port.ContainerPort {
			t.Errorf("%s: port %d of the machine for port %d", port.Name, port.HostPort, port.ContainerPort)
		}
		if port.Name != "metrics" {
			listed = append(listed, strconv.Itoa(port.ContainerPort)+"/"+strings.ToLower(port.Protocol))
		} else {
			scraped = net.JoinHostPort(machine["status.hostIP"], strconv.Itoa(port.ContainerPort))
		}
	}
	covers(t, "nodes.yaml", listed, ports(cfg))
	if scraped != cfg.Metrics.String() || cfg.Admin.Exposed() {
		t.Errorf("Prometheus scrapes %q; metrics are at %v, the admin API at %v", scraped, cfg.Metrics, cfg.Admin)
	}
	for name, q := range map[string]probe{"startup": c.StartupProbe, "readiness": c.ReadinessProbe, "liveness": c.LivenessProbe} {
		path := "/about/live"
		if name == "readiness" {
			path = "/about/ready"
		}
		if get := q.HTTPGet; get.Host != cfg.Admin.Host || get.Port != int(cfg.Admin.Port) || get.Path != path {
			t.Errorf("%s probe %+v, the admin API is at %v", name, get, cfg.Admin)
		}
	}

	if service.Spec.ClusterIP != "None" || !service.Spec.PublishNotReadyAddresses || nodes.Spec.ServiceName != service.Metadata.Name ||
		len(service.Spec.Ports) != 1 || service.Spec.Ports[0].Port != int(cfg.Mesh.Port) {
		t.Errorf("service %+v", service)
	}
	if want := service.Metadata.Name + ".atoll.svc.cluster.local"; !slices.Equal(cfg.Join, []string{want}) {
		t.Errorf("joins %q, want %q", cfg.Join, want)
	}
	labels := nodes.Spec.Template.Metadata.Labels
	anti := p.Affinity.PodAntiAffinity.Required
	for where, s := range map[string]map[string]string{
		"service": service.Spec.Selector, "budget": budget.Spec.Selector.MatchLabels, "set": nodes.Spec.Selector.MatchLabels,
		"affinity": anti[0].LabelSelector.MatchLabels,
	} {
		if !maps.Equal(s, labels) || s["app.kubernetes.io/instance"] != nodes.Metadata.Name {
			t.Errorf("%s selects %v, pods have %v", where, s, labels)
		}
	}
	if !p.HostNetwork || p.DNSPolicy != "ClusterFirstWithHostNet" || anti[0].TopologyKey != "kubernetes.io/hostname" ||
		budget.Spec.MaxUnavailable != 1 || budget.Spec.UnhealthyPodEvictionPolicy != "AlwaysAllow" {
		t.Errorf("pod %+v, budget %+v", p, budget)
	}
}

// mayLittle checks that a pod drains before it ends, keeps its folders, and may listen below 1024 and nothing else.
func mayLittle(t *testing.T, nodes nodesManifest) {
	t.Helper()
	p := nodes.Spec.Template.Spec
	c := p.Containers[0]
	drain := c.Lifecycle.PreStop.Exec.Command
	if len(drain) != 4 || drain[0] != "/atoll" || drain[1] != "drain" || drain[2] != "--deadline" || drain[3] != "60s" || p.TerminationGracePeriodSeconds < 75 {
		t.Errorf("before its end: %q, %d s", drain, p.TerminationGracePeriodSeconds)
	}
	s := p.SecurityContext
	if !s.RunAsNonRoot || s.RunAsUser == 0 || s.FSGroup != s.RunAsGroup || s.FSGroupChangePolicy != "OnRootMismatch" || s.SeccompProfile.Type != "RuntimeDefault" {
		t.Errorf("%+v", s)
	}
	if caps := c.SecurityContext.Capabilities; c.SecurityContext.AllowPrivilegeEscalation || !c.SecurityContext.ReadOnlyRootFilesystem || !slices.Equal(caps.Drop, []string{"ALL"}) || !slices.Equal(caps.Add, []string{"NET_BIND_SERVICE"}) {
		t.Errorf("%+v", c.SecurityContext)
	}
	if *p.AutomountServiceAccountToken || *p.EnableServiceLinks {
		t.Error("the pod gets a token or variables of services")
	}
	if size := nodes.Spec.VolumeClaimTemplates[0].Spec.Resources.Requests["storage"]; size != "10Gi" {
		t.Errorf("a volume of %s, which cannot grow when recordings are turned on", size)
	}
	secret := p.Volumes[0]
	if secret.Secret.DefaultMode != 0o440 || secret.Secret.SecretName != "atoll" {
		t.Errorf("volumes %+v", p.Volumes)
	}
	mounted := map[string]string{}
	for _, m := range c.VolumeMounts {
		mounted[m.Name] = m.MountPath
	}
	for _, e := range c.Env {
		switch e.Name {
		case "ATOLL_DATA":
			if !strings.HasPrefix(e.Value, mounted[nodes.Spec.VolumeClaimTemplates[0].Metadata.Name]+"/") {
				t.Errorf("%s is outside of %v, or the root of a volume, which belongs to root", e.Value, mounted)
			}
		case "ATOLL_SECRET_FILE":
			if e.Value != mounted[secret.Name]+"/secret" {
				t.Errorf("%s is not in %v", e.Value, mounted)
			}
		}
	}
}

// TestStrictManifests: a mistyped field is found.
func TestStrictManifests(t *testing.T) {
	text := read(t, "kubernetes/nodes.yaml")
	for _, typo := range [][2]string{{"hostNetwork", "hostNetworks"}, {"preStop:", "prestop:"}, {"serviceName", "service"}, {"defaultMode", "mode"}} {
		var nodes nodesManifest
		if err := yaml.UnmarshalWithOptions([]byte(strings.Replace(text, typo[0], typo[1], 1)), &nodes, yaml.Strict()); err == nil {
			t.Errorf("%s is taken for %s", typo[1], typo[0])
		}
	}
}
