// SPDX-License-Identifier: Apache-2.0

package member

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/yaml"

	"github.com/etcdops/etcdops/internal/kubernetes"
)

// Problem is why kube-apiserver does not return objects.
type Problem struct {
	Resource string // as in the keys
	Reason   string
	Objects  int64
	Example  string // a name and its error
}

// Reasons of problems.
const (
	ReasonEncryption   = "encryption_key"     // the configuration does not have the key
	ReasonNoDefinition = "no_definition"      // a custom resource without CustomResourceDefinition
	ReasonUnknownAPI   = "unknown_api"        // a resource or version that kube-apiserver does not know
	ReasonUndecodable  = "undecodable"        // any other error
	ReasonMissing      = "missing"            // kube-apiserver does not list them
	ReasonWebhook      = "conversion_webhook" // not checked, because the drill calls no webhooks
)

const (
	pageSize      = 500              // objects in an answer
	customTimeout = 30 * time.Second // until kube-apiserver serves all custom resources
)

// Name selects an object like `kubectl get`.
type Name struct {
	Kind        string
	Namespace   string
	Name        string
	ShowSecrets bool
}

// resource is one that kube-apiserver serves.
type resource struct {
	metav1.APIResource
	id     schema.GroupVersionResource
	stored string // its name in keys
}

// index counts a key.
func (m *member) index(key []byte) {
	if !bytes.HasPrefix(key, []byte(kubernetes.DefaultRoot)) {
		return
	}
	k := kubernetes.ParseKey(string(key))
	m.resources[k.Resource]++
	if name, ok := k.DefinedResource(); ok {
		m.custom[name] = true
	}
}

// stored returns the name of a resource in keys.
func (m *member) stored(r schema.GroupVersionResource) string {
	return kubernetes.StoredName(r.Group, r.Resource, m.custom[r.Group+"/"+r.Resource])
}

// discover returns the served resources by their name in keys. Custom resources are served
// soon after kube-apiserver is ready.
func (m *member) discover(ctx context.Context, client *discovery.DiscoveryClient) (served map[string]resource, err error) {
	_ = wait.PollUntilContextTimeout(ctx, pollInterval, customTimeout, true, func(ctx context.Context) (bool, error) {
		var groups []*metav1.APIResourceList
		groups, err = client.ServerPreferredResourcesWithContext(ctx)
		served = map[string]resource{}
		for _, group := range groups {
			version, _ := schema.ParseGroupVersion(group.GroupVersion)
			for _, r := range group.APIResources {
				id := version.WithResource(r.Name)
				name := m.stored(id)
				if _, known := served[name]; !known && slices.Contains(r.Verbs, "list") {
					served[name] = resource{r, id, name}
				}
			}
		}
		for name := range m.custom {
			if _, ok := served[name]; !ok {
				return false, nil
			}
		}
		return err == nil, nil
	})
	return served, err
}

// readObjects reads every object through kube-apiserver.
func (m *member) readObjects(ctx context.Context, config *rest.Config, d *discovery.DiscoveryClient, o APIServer) error {
	served, err := m.discover(ctx, d)
	if err != nil {
		return fmt.Errorf("list the served resources: %w", err)
	}
	if o.Get != nil {
		m.found.Object, err = m.print(ctx, config, served, *o.Get)
		return err
	}
	client, err := metadata.NewForConfig(config)
	if err != nil {
		return err
	}
	ignore := slices.Concat(o.Ignore, kubernetes.InternalResources())
	for _, name := range slices.Sorted(maps.Keys(m.resources)) {
		r, ok := served[name]
		switch {
		case slices.Contains(ignore, name):
		case ok:
			if err := m.list(ctx, client.Resource(r.id), r); err != nil {
				return fmt.Errorf("list %s: %w", name, err)
			}
		case strings.Contains(name, "."):
			m.problem(name, ReasonNoDefinition, m.resources[name], "")
		default:
			m.problem(name, ReasonUnknownAPI, m.resources[name], "")
		}
	}
	return nil
}

func (m *member) problem(name, reason string, objects int64, example string) {
	m.found.Problems = append(m.found.Problems, Problem{name, reason, objects, oneLine(example)})
}

// options select the restored revision, whatever kube-apiserver has written since.
func (m *member) options(name string) metav1.ListOptions {
	o := metav1.ListOptions{Limit: pageSize, ResourceVersion: strconv.FormatInt(m.found.Revision, 10), ResourceVersionMatch: metav1.ResourceVersionMatchExact}
	if name != "" {
		o.FieldSelector = "metadata.name=" + name
	}
	return o
}

// list reads the objects of a resource in pages, and compares their number with the keys.
// kube-apiserver decrypts and decodes them, and returns their metadata.
func (m *member) list(ctx context.Context, client metadata.Getter, r resource) error {
	var count int64
	for options := m.options(""); ; {
		page, err := client.List(ctx, options)
		_, refused := errors.AsType[*apierrors.StatusError](err)
		switch {
		case refused && strings.Contains(err.Error(), "conversion webhook"):
			m.problem(r.stored, ReasonWebhook, m.resources[r.stored], err.Error())
			return nil
		case refused:
			return m.readEach(ctx, client, r, err)
		case err != nil:
			return err
		}
		count += int64(len(page.Items))
		if page.Continue == "" {
			break
		}
		options = metav1.ListOptions{Limit: pageSize, Continue: page.Continue}
	}
	m.found.Resources++
	m.found.Objects += count
	if missing := m.resources[r.stored] - count; missing != 0 {
		m.problem(r.stored, ReasonMissing, missing, "")
	}
	return nil
}

// readEach reads the objects of a resource one by one, because a list fails if one of them
// cannot be read.
func (m *member) readEach(ctx context.Context, client metadata.Getter, r resource, listErr error) error {
	problems := map[string]*Problem{}
	prefix := kubernetes.ResourcePrefix(kubernetes.DefaultRoot, r.stored)
	err := m.read(ctx, []byte(prefix), []byte(clientv3.GetPrefixRangeEnd(prefix)), func(kv *mvccpb.KeyValue) {
		key := kubernetes.ParseKey(string(kv.Key))
		_, err := client.Namespace(key.Namespace).List(ctx, m.options(key.Name))
		if err == nil {
			m.found.Objects++
			return
		}
		reason := reasonOf(kv.Value, err.Error())
		if problems[reason] == nil {
			problems[reason] = &Problem{r.stored, reason, 0, oneLine(path.Join(key.Namespace, key.Name) + ": " + err.Error())}
		}
		problems[reason].Objects++
	})
	for _, reason := range slices.Sorted(maps.Keys(problems)) {
		m.found.Problems = append(m.found.Problems, *problems[reason])
	}
	if len(problems) == 0 {
		err = errors.Join(err, listErr)
	}
	return err
}

func reasonOf(value []byte, err string) string {
	switch {
	case strings.Contains(err, "is registered for version"), strings.Contains(err, "invalid group/version"):
		return ReasonUnknownAPI
	case kubernetes.IsEncrypted(value):
		return ReasonEncryption
	}
	return ReasonUndecodable
}

// print returns an object as YAML, for `kubectl create`.
func (m *member) print(ctx context.Context, config *rest.Config, served map[string]resource, n Name) (string, error) {
	client, err := dynamic.NewForConfig(config)
	if err != nil {
		return "", err
	}
	for _, r := range slices.SortedFunc(maps.Values(served), func(a, b resource) int { return cmp.Compare(len(a.id.Group), len(b.id.Group)) }) {
		if !slices.Contains(append(r.ShortNames, r.Name, r.SingularName, strings.ToLower(r.Kind), r.Name+"."+r.id.Group), strings.ToLower(n.Kind)) {
			continue
		}
		if r.stored == kubernetes.Secrets && !n.ShowSecrets {
			return "", errors.New("use --show-secrets to print a Secret")
		}
		if !r.Namespaced {
			n.Namespace = ""
		}
		list, err := client.Resource(r.id).Namespace(n.Namespace).List(ctx, m.options(n.Name))
		if err == nil && len(list.Items) == 0 {
			err = errors.New("not found")
		}
		if err != nil {
			return "", fmt.Errorf("%s %s: %w", r.Name, n.Name, err)
		}
		object := list.Items[0]
		removeGenerated(&object)
		text, err := yaml.Marshal(object.Object)
		return string(text), err
	}
	return "", fmt.Errorf("kube-apiserver does not know the kind %s", n.Kind)
}
