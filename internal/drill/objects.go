// SPDX-License-Identifier: Apache-2.0

package drill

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

// unreadableObjects describes objects that kube-apiserver did not return, grouped by resource and reason.
type unreadableObjects struct {
	// Resource is the name of the resource as it appears in etcd keys.
	Resource string
	// Reason is one of the reason constants.
	Reason string
	// Objects is the number of affected objects.
	Objects int64
	// Example is one of the error messages, if any.
	Example string
}

// Reasons that kube-apiserver may fail to return an object.
const (
	reasonEncryption   = "encryption_key"     // an encrypted value is unreadable, usually because its key is missing
	reasonNoDefinition = "no_definition"      // a custom resource has no CustomResourceDefinition
	reasonUnknownAPI   = "unknown_api"        // kube-apiserver does not serve the resource or version
	reasonUndecodable  = "undecodable"        // any other error
	reasonMissing      = "missing"            // the object has a key but is not listed
	reasonWebhook      = "conversion_webhook" // not checked because the drill does not call webhooks
)

const (
	objectsPerPage = 500

	// discoveryTimeout is how long to wait for kube-apiserver to serve all custom resources.
	discoveryTimeout = 30 * time.Second
)

// ObjectRef selects an object in the same way as the arguments of `kubectl get`.
type ObjectRef struct {
	// Kind is a kind or a resource's plural, singular, or short name.
	Kind string
	// Namespace is ignored for cluster-scoped resources.
	Namespace string
	Name      string
	// ShowSecrets must be true to select a Secret.
	ShowSecrets bool
}

// resource is a resource that kube-apiserver serves.
type resource struct {
	metav1.APIResource
	gvr        schema.GroupVersionResource
	storedName string // the name in etcd keys
}

// isNamed reports whether `kubectl get` would accept kind as a name for the resource.
func (r resource) isNamed(kind string) bool {
	names := []string{r.Name, r.SingularName, strings.ToLower(r.Kind), r.Name + "." + r.gvr.Group}
	return slices.Contains(append(names, r.ShortNames...), strings.ToLower(kind))
}

// countKey counts a key toward its resource. If the key holds a CustomResourceDefinition, countKey also
// marks the resource that it defines as custom.
func (m *member) countKey(key []byte) {
	if !bytes.HasPrefix(key, []byte(kubernetes.DefaultRoot)) {
		return
	}

	k := kubernetes.ParseKey(string(key))
	m.keyCounts[k.Resource]++
	if name, ok := k.DefinedResource(); ok {
		m.isCustom[name] = true
	}
}

// storedName returns the name that a resource has in etcd keys.
func (m *member) storedName(r schema.GroupVersionResource) string {
	return kubernetes.StoredName(r.Group, r.Resource, m.isCustom[r.Group+"/"+r.Resource])
}

// discover returns the served resources, indexed by their names in etcd keys. It waits up to
// discoveryTimeout for custom resources, which kube-apiserver starts serving shortly after it is ready.
func (m *member) discover(ctx context.Context, client *discovery.DiscoveryClient) (map[string]resource, error) {
	var served map[string]resource
	var err error
	isComplete := func(ctx context.Context) (bool, error) {
		served, err = m.listResources(ctx, client)
		for name := range m.isCustom {
			if _, ok := served[name]; !ok {
				return false, nil
			}
		}
		return err == nil, nil
	}

	// Ignore a timeout because the caller reports each resource that is not served.
	_ = wait.PollUntilContextTimeout(ctx, pollInterval, discoveryTimeout, true, isComplete)
	return served, err
}

// listResources returns the resources that can currently be listed. The result may be partial if there
// is an error.
func (m *member) listResources(ctx context.Context, client *discovery.DiscoveryClient) (map[string]resource, error) {
	groups, err := client.ServerPreferredResourcesWithContext(ctx)

	served := map[string]resource{}
	for _, group := range groups {
		version, _ := schema.ParseGroupVersion(group.GroupVersion)
		for _, r := range group.APIResources {
			gvr := version.WithResource(r.Name)
			name := m.storedName(gvr)
			if _, known := served[name]; !known && slices.Contains(r.Verbs, "list") {
				served[name] = resource{APIResource: r, gvr: gvr, storedName: name}
			}
		}
	}
	return served, err
}

// readObjects reads every object through kube-apiserver or, if o.Get is set, only the selected object.
func (m *member) readObjects(ctx context.Context, config *rest.Config, d *discovery.DiscoveryClient, o APIServer) error {
	served, err := m.discover(ctx, d)
	if err != nil {
		return fmt.Errorf("list the served resources: %w", err)
	}

	if o.Get != nil {
		m.result.Object, err = m.getYAML(ctx, config, served, *o.Get)
		return err
	}

	client, err := metadata.NewForConfig(config)
	if err != nil {
		return err
	}

	ignore := slices.Concat(o.Ignore, kubernetes.InternalResources())
	for _, name := range slices.Sorted(maps.Keys(m.keyCounts)) {
		r, isServed := served[name]
		switch {
		case slices.Contains(ignore, name):
			continue
		case isServed:
			if err := m.list(ctx, client.Resource(r.gvr), r); err != nil {
				return fmt.Errorf("list %s: %w", name, err)
			}
		case strings.Contains(name, "."): // the name includes an API group, as a custom resource's does
			m.addUnreadable(name, reasonNoDefinition, m.keyCounts[name], "")
		default:
			m.addUnreadable(name, reasonUnknownAPI, m.keyCounts[name], "")
		}
	}
	return nil
}

// addUnreadable records in the result that some of a resource's objects were not returned.
func (m *member) addUnreadable(resource, reason string, objects int64, example string) {
	for i, group := range m.result.Unreadable {
		if group.Resource == resource && group.Reason == reason {
			m.result.Unreadable[i].Objects += objects
			return
		}
	}

	group := unreadableObjects{Resource: resource, Reason: reason, Objects: objects, Example: oneLine(example)}
	m.result.Unreadable = append(m.result.Unreadable, group)
}

// listOptions returns options for listing objects as of the restored revision, regardless of what
// kube-apiserver has written since. If name is not empty, only the object with that name is listed.
func (m *member) listOptions(name string) metav1.ListOptions {
	o := metav1.ListOptions{
		Limit:                objectsPerPage,
		ResourceVersion:      strconv.FormatInt(m.result.Revision, 10),
		ResourceVersionMatch: metav1.ResourceVersionMatchExact,
	}
	if name != "" {
		o.FieldSelector = "metadata.name=" + name
	}
	return o
}

// list reads a resource's objects in pages and checks that there are as many objects as keys. Only
// metadata is transferred, but kube-apiserver still has to decrypt and decode each object.
func (m *member) list(ctx context.Context, client metadata.Getter, r resource) error {
	var count int64
	options := m.listOptions("")
	for {
		page, err := client.List(ctx, options)
		_, isAPIError := errors.AsType[*apierrors.StatusError](err)
		switch {
		case isAPIError && strings.Contains(err.Error(), "conversion webhook"):
			m.addUnreadable(r.storedName, reasonWebhook, m.keyCounts[r.storedName], err.Error())
			return nil
		case isAPIError:
			return m.readEach(ctx, client, r, err)
		case err != nil:
			return err
		}

		count += int64(len(page.Items))
		if page.Continue == "" {
			break
		}
		options = metav1.ListOptions{Limit: objectsPerPage, Continue: page.Continue}
	}

	m.result.Resources++
	m.result.Objects += count
	if missing := m.keyCounts[r.storedName] - count; missing != 0 {
		m.addUnreadable(r.storedName, reasonMissing, missing, "")
	}
	return nil
}

// readEach is the fallback for a list request that failed with listErr. A single unreadable object fails a
// whole list, so readEach reads the objects one at a time and records which are unreadable. If every
// object turns out to be readable, it returns listErr.
func (m *member) readEach(ctx context.Context, client metadata.Getter, r resource, listErr error) error {
	prefix := kubernetes.ResourcePrefix(kubernetes.DefaultRoot, r.storedName)
	end := clientv3.GetPrefixRangeEnd(prefix)

	err := m.forEachKey(ctx, []byte(prefix), []byte(end), func(kv *mvccpb.KeyValue) {
		key := kubernetes.ParseKey(string(kv.Key))
		_, err := client.Namespace(key.Namespace).List(ctx, m.listOptions(key.Name))
		if err == nil {
			m.result.Objects++
			return
		}

		example := path.Join(key.Namespace, key.Name) + ": " + err.Error()
		m.addUnreadable(r.storedName, reasonOf(kv.Value, err.Error()), 1, example)
		listErr = nil // explained by this object
	})
	return errors.Join(err, listErr)
}

// reasonOf classifies the error that kube-apiserver returned for a stored value.
func reasonOf(value []byte, message string) string {
	switch {
	case strings.Contains(message, "is registered for version"), strings.Contains(message, "invalid group/version"):
		return reasonUnknownAPI
	case kubernetes.IsEncrypted(value):
		return reasonEncryption
	}
	return reasonUndecodable
}

// getYAML returns an object as YAML that `kubectl create` accepts.
func (m *member) getYAML(
	ctx context.Context, config *rest.Config, served map[string]resource, ref ObjectRef,
) (string, error) {
	r, ok := findResource(served, ref.Kind)
	if !ok {
		return "", fmt.Errorf("unknown kind or resource %s", ref.Kind)
	}
	if r.storedName == kubernetes.Secrets && !ref.ShowSecrets {
		return "", errors.New("use --show-secrets to print a Secret")
	}
	if !r.Namespaced {
		ref.Namespace = ""
	}

	client, err := dynamic.NewForConfig(config)
	if err != nil {
		return "", err
	}
	list, err := client.Resource(r.gvr).Namespace(ref.Namespace).List(ctx, m.listOptions(ref.Name))
	if err != nil {
		return "", fmt.Errorf("%s %s: %w", r.Name, ref.Name, err)
	}
	if len(list.Items) == 0 {
		return "", fmt.Errorf("%s %s: not found", r.Name, ref.Name)
	}

	object := list.Items[0]
	removeGenerated(&object)
	text, err := yaml.Marshal(object.Object)
	return string(text), err
}

// findResource returns the resource that kind names. If several match, it prefers the shortest API group
// so that a core resource wins over a custom resource with the same name.
func findResource(served map[string]resource, kind string) (resource, bool) {
	byGroupLength := func(a, b resource) int { return cmp.Compare(len(a.gvr.Group), len(b.gvr.Group)) }
	for _, r := range slices.SortedFunc(maps.Values(served), byGroupLength) {
		if r.isNamed(kind) {
			return r, true
		}
	}
	return resource{}, false
}
