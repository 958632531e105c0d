// SPDX-License-Identifier: Apache-2.0

package config

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"time"
	_ "time/tzdata" // for time_zone: the images have no files but the program

	"github.com/alecthomas/units"
)

// Cluster is one etcd cluster.
type Cluster struct {
	// Name of the cluster, unique in all files: the label `cluster` and the parameter of `/probe`.
	Name string `yaml:"name"`
	// Labels that `/sd` and `/sd/native` add to the targets of the cluster, such as `team: payments`. Names that metrics or alerts use are rejected.
	Labels map[string]string `yaml:"labels" type:"mapping of label names to values"`
	// Client URLs of the members, as for etcdctl: `https://HOST:PORT`, `http://HOST:PORT`, `HOST:PORT`, or a socket such as `unix:///run/etcd.sock` or `unixs://NAME:PORT`. `HOST:PORT` and `unix:` use TLS if `tls` is set. The path of a socket is relative to the working directory.
	Endpoints []string `yaml:"endpoints" type:"list of URLs"`
	// Also use the client URLs in the member list.
	Discover bool `yaml:"discover"`
	// Networks in which discovered URLs are allowed. Empty: all.
	AllowCIDRs []netip.Prefix `yaml:"allow_cidrs"`
	// Static pod manifest of kubeadm on this host. `endpoints`, `tls`, `data_dirs` and `wal_dirs` are read from it if they are not set. The exporter also watches the certificates that it names, and the API server's client certificate, if their files exist.
	KubeadmManifest string `yaml:"kubeadm_manifest" type:"file"`
	// An exporter runs next to every member, as in a DaemonSet. Its own member is that of `kubeadm_manifest`, or else the first of `endpoints`. Each exporter checks all members, but only one of them runs the collectors `keyspace`, `hash` and `writers`, and `/sd/native` lists only its own member. The remediator ignores this field.
	ExporterPerMember bool `yaml:"exporter_per_member"`
	// TLS of the client connections.
	TLS TLS `yaml:"tls"`
	// User, if etcd's authentication is enabled.
	Auth Auth `yaml:"auth"`
	// Key that health checks read, without its value. It need not exist.
	ProbeKey string `yaml:"probe_key" default:"health"`
	// URLs of `/metrics`, by client URL, for members with `--listen-metrics-urls`.
	MetricsURLs map[string]string `yaml:"metrics_urls" type:"mapping of client URLs to URLs"`
	// Data directories of the members on this host, by client URL. Used to read the free disk space.
	DataDirs map[string]string `yaml:"data_dirs" type:"mapping of client URLs to directories"`
	// Directories of the write-ahead logs on this host, by client URL, for members with a separate disk for them. Default: `member/wal` in the data directory, if the exporter may enter it.
	WALDirs map[string]string `yaml:"wal_dirs" type:"mapping of client URLs to directories"`
	// More certificates (PEM) whose expiry is exported, such as those of etcd's clients. They are read at every scrape. A missing or invalid file fails only the `tls` collector, which still exports the others.
	CertificateFiles []string `yaml:"certificate_files" type:"list of files"`
	// Prefixes whose keys are counted. If none of them has keys, all keys are counted without groups. `[]` disables key counts.
	Keyspaces []Keyspace `yaml:"keyspaces" default:"[{prefix: /registry/}, {prefix: /registry/events/, interval: 30s, max_groups: 500}]"`
	// Stores with the cluster's snapshots.
	Backups []Backup `yaml:"backups"`

	// KubeadmCertificates are found through KubeadmManifest.
	KubeadmCertificates []CertificateFile `yaml:"-"`
	// KubeadmEndpoint is the endpoint of the member of KubeadmManifest; empty if none is known to be.
	KubeadmEndpoint string `yaml:"-"`
}

// LocalEndpoint returns the endpoint of the member that this program runs next to, or "" if that
// is unknown.
func (c Cluster) LocalEndpoint() string {
	switch {
	case c.KubeadmEndpoint != "":
		return c.KubeadmEndpoint
	case c.ExporterPerMember || len(c.Endpoints) == 1:
		return c.Endpoints[0]
	default:
		return ""
	}
}

// CertificateFile is a PEM file whose certificates must not expire.
type CertificateFile struct {
	Path      string
	Host      string // that has the file; empty if unknown
	APIServer bool   // it is the client certificate of kube-apiserver
	Optional  bool   // nobody has configured it, so it need not exist
}

// WatchedCertificates returns the certificate files of kubeadm and the configured ones.
func (c Cluster) WatchedCertificates() []CertificateFile {
	files := slices.Clone(c.KubeadmCertificates)
	for _, path := range c.CertificateFiles {
		files = append(files, CertificateFile{Path: path})
	}
	return files
}

// Equal reports whether a reload can keep the running collectors of the cluster. Changed
// certificates and passwords are used without a reload.
func (c Cluster) Equal(other Cluster) bool { return reflect.DeepEqual(c, other) }

func (c *Cluster) check(at place) {
	checkName(at.field("name"), c.Name)
	c.Labels = checkLabels(at.field("labels"), c.Labels)
	if c.KubeadmManifest != "" {
		if err := c.applyKubeadm(); err != nil {
			at.field("kubeadm_manifest").fileErrorf("%v", err)
			return
		}

		const fix = "add its advertised client URL to endpoints, or set discover: true"
		switch {
		case c.KubeadmEndpoint != "":
		case c.ExporterPerMember:
			at.field("exporter_per_member").errorf("no endpoint is that of the member of kubeadm_manifest: %s", fix)
		case len(c.DataDirs) == 0:
			at.field("kubeadm_manifest").warnf("no endpoint is that of its member, so the free disk space is unknown: %s", fix)
		}
	}
	endpoints := at.field("endpoints")
	if len(c.Endpoints) == 0 {
		endpoints.errorf("at least one client URL is needed, such as https://10.0.0.1:2379")
		return
	}
	urls := unique{}
	for i, endpoint := range c.Endpoints {
		u, err := c.clientURL(endpoint)
		if err != nil {
			endpoints.item(i).errorf("%v", err)
		}
		urls.add(endpoints.item(i), u)
		c.Endpoints[i] = u
	}
	https := slices.ContainsFunc(c.Endpoints, func(e string) bool { return !strings.HasPrefix(e, "http://") })
	if !https && c.TLS != (TLS{}) {
		at.field("tls").errorf("every endpoint is http://, so TLS would not be used: write https:// or remove this")
	}
	c.TLS.check(at.field("tls"))
	c.Auth.check(at.field("auth"))
	if https && c.Auth.Username != "" && c.TLS.InsecureSkipVerify {
		at.field("tls").field("insecure_skip_verify").errorf("passwords are sent over verified TLS only: set ca_file instead")
	}
	c.MetricsURLs = c.byMember(at.field("metrics_urls"), c.MetricsURLs)
	for _, u := range c.MetricsURLs {
		if _, err := parseURL(u); err != nil {
			at.field("metrics_urls").errorf("%v", err)
		}
	}
	c.DataDirs = c.byMember(at.field("data_dirs"), c.DataDirs)
	c.WALDirs = c.byMember(at.field("wal_dirs"), c.WALDirs)
	prefixes := unique{}
	for i, k := range c.Keyspaces {
		prefix := at.field("keyspaces").item(i).field("prefix")
		if k.Prefix == "" {
			prefix.errorf("a prefix is needed, such as /registry/")
		}
		prefixes.add(prefix, k.Prefix)
	}
	names := unique{}
	for i := range c.Backups {
		store := at.field("backups").item(i)
		c.Backups[i].check(store)
		names.add(store.field("name"), c.Backups[i].Name)
	}
}

// byMember normalizes the client URLs that are keys of a setting.
func (c *Cluster) byMember(at place, in map[string]string) map[string]string {
	out := map[string]string{}
	for key, value := range in {
		u, err := c.clientURL(key)
		if err == nil && !c.Discover && !slices.Contains(c.Endpoints, u) {
			err = fmt.Errorf("%s is not an endpoint of this cluster: add it to endpoints or set discover: true", u)
		}
		if err != nil {
			at.errorf("%v", err)
		}
		out[u] = value
	}
	return out
}

// TLS has the files of a connection. They are reloaded when they change.
type TLS struct {
	// CA certificates (PEM) to verify the members' certificates. Default: those of the system.
	CAFile string `yaml:"ca_file" type:"file"`
	// Client certificate (PEM).
	CertFile string `yaml:"cert_file" type:"file"`
	// Key of the client certificate (PEM).
	KeyFile string `yaml:"key_file" type:"file"`
	// Server name to verify in the members' certificates. Default: the host in the URL.
	ServerName string `yaml:"server_name"`
	// Do not verify the members' certificates.
	InsecureSkipVerify bool `yaml:"insecure_skip_verify"`
}

func (t *TLS) check(at place) {
	if t.CAFile != "" {
		pem, err := readFile(t.CAFile)
		if err == nil && !x509.NewCertPool().AppendCertsFromPEM(pem) {
			err = errors.New("the file has no certificate (PEM)")
		}
		if err != nil {
			at.field("ca_file").fileErrorf("%v", err)
		}
	}
	switch {
	case t.CertFile != "" && t.KeyFile == "":
		at.field("cert_file").errorf("a client certificate needs its key: set key_file")
	case t.CertFile == "" && t.KeyFile != "":
		at.field("key_file").errorf("a key needs its client certificate: set cert_file")
	case t.CertFile != "":
		if _, err := tls.LoadX509KeyPair(t.CertFile, t.KeyFile); err != nil {
			at.field("cert_file").fileErrorf("cannot use the certificate and its key: %v", withoutName(err))
		}
		at.field("key_file").checkPrivate(t.KeyFile)
	}
}

// Auth is a user of etcd.
type Auth struct {
	// User name.
	Username string `yaml:"username"`
	// File with the password. It is reloaded when it changes.
	PasswordFile string `yaml:"password_file" type:"file"`

	// Password comes from etcdctl's environment variables, instead of PasswordFile.
	Password Raw `yaml:"-"`
}

func (a *Auth) check(at place) {
	switch {
	case a.Username != "" && a.PasswordFile == "" && len(a.Password) == 0:
		at.field("username").errorf("a user needs a password: set password_file")
	case a.Username == "" && a.PasswordFile != "":
		at.field("password_file").errorf("a password needs a user: set username")
	case a.PasswordFile != "":
		if password, err := readFile(a.PasswordFile); err != nil {
			at.field("password_file").fileErrorf("%v", err)
		} else if strings.TrimSpace(string(password)) == "" {
			at.field("password_file").fileErrorf("the file is empty")
		}
		at.field("password_file").checkPrivate(a.PasswordFile)
	}
}

// checkPrivate warns of a secret that every user of the host can read.
func (p place) checkPrivate(file string) {
	if info, err := os.Stat(file); err == nil && info.Mode()&0o004 != 0 {
		p.warnf("every user of this host can read the file: run chmod o-r")
	}
}

// Keyspace is a prefix whose keys are counted in the background.
type Keyspace struct {
	// Only count keys with this prefix.
	Prefix string `yaml:"prefix"`
	// Time between two scans.
	Interval time.Duration `yaml:"interval" default:"1m"`
	// Maximum number of groups (resources, or namespaces of events) with their own series. The others are counted as `__other__`.
	MaxGroups int `yaml:"max_groups" default:"200"`
}

// Backup is a place where snapshots are stored: `path` or `objstore`.
type Backup struct {
	// Name of the store, unique in the cluster: the label `store`.
	Name string `yaml:"name"`
	// Directory, one file, or a glob of files.
	Path string `yaml:"path" type:"file or directory"`
	// Object store.
	ObjStore *ObjStore `yaml:"objstore"`
	// Pattern of the file names, also in subdirectories. With a slash, it is a pattern of the whole path below the store, such as `*/etcd.backup.gz` or `./*.db`.
	Pattern string `yaml:"pattern" default:"\"*.db\""`
	// Expected time between two snapshots.
	Interval time.Duration `yaml:"interval" default:"24h"`
	// How often to list the store. Default: 30s for files, 5m for an object store.
	CheckInterval time.Duration `yaml:"check_interval"`
	// Verify the newest snapshot.
	Verify bool `yaml:"verify" default:"true"`
	// Layout of the time in the file names, in Go's format, such as `20060102-150405`, or `unix` for seconds since 1970. It may also be in the name of a directory. Default: use the modification time.
	TimeFromName string `yaml:"time_from_name"`
	// Time zone of those times if the layout has none, such as `Europe/Berlin`.
	TimeZone string `yaml:"time_zone" default:"UTC"`
	// Maximum read rate. 0: no limit.
	MaxBytesPerSecond units.Base2Bytes `yaml:"max_bytes_per_second"`
	// Directory to unpack compressed and remote snapshots. Default: `$TMPDIR`, or `/var/tmp`.
	ScratchDirectory string `yaml:"scratch_directory" type:"directory"`
	// Result file of `etcd_restore_drill`.
	DrillResultFile string `yaml:"drill_result_file" type:"file"`
	// Expected time between two restore drills, if `drill_result_file` is set.
	DrillInterval time.Duration `yaml:"drill_interval" default:"168h"`

	// Glob says that Path is one.
	Glob bool `yaml:"-"`
}

// UnixTime is the value of time_from_name for seconds since 1970.
const UnixTime = "unix"

// Directory is the path if new snapshots can be written there, and otherwise empty.
func (b *Backup) Directory() string {
	if b.Glob {
		return ""
	}
	return b.Path
}

func (b *Backup) check(at place) {
	if b.Name == "" {
		at.field("name").errorf("a name is needed: it is the label store")
	}
	if (b.Path == "") == (b.ObjStore == nil) {
		at.errorf("either path or objstore is needed")
	}
	if b.CheckInterval == 0 {
		b.CheckInterval = 30 * time.Second
		if b.ObjStore != nil {
			b.CheckInterval = 5 * time.Minute
		}
	}
	b.Glob = strings.ContainsAny(b.Path, "*?[")
	for name, pattern := range map[string]string{"path": b.Path, "pattern": b.Pattern} {
		if _, err := filepath.Match(pattern, ""); err != nil {
			at.field(name).errorf("invalid pattern: a [ is not closed")
		}
	}
	if _, err := time.LoadLocation(b.TimeZone); err != nil {
		at.field("time_zone").errorf("unknown time zone %q: use a name such as Europe/Berlin, or UTC", b.TimeZone)
	}
	if at.field("time_zone").given() && b.TimeFromName == "" {
		at.field("time_zone").errorf("it only applies to times in file names: set time_from_name")
	}
	isLayout := b.TimeFromName != "" && b.TimeFromName != UnixTime
	if isLayout && time.Unix(0, 0).Format(b.TimeFromName) == b.TimeFromName {
		at.field("time_from_name").errorf("the layout has no time: use Go's reference time 2006-01-02 15:04:05, in the format of the file names")
	}
}

// ObjStore is an object store, configured as in Thanos.
type ObjStore struct {
	// S3, GCS or AZURE.
	Type string `yaml:"type"`
	// Settings of the store.
	Config Raw `yaml:"config"`
	// File with `type` and `config`, instead of the two fields.
	ConfigFile string `yaml:"config_file" type:"file"`
	// Only use objects with this prefix.
	Prefix string `yaml:"prefix"`
}

// SocketPath returns the file of a URL such as unix:///run/etcd.sock, unix://NAME:PORT or
// unixs:etcd.sock. ok is false if the URL has another scheme.
func SocketPath(url string) (path string, ok bool) {
	scheme, rest, _ := strings.Cut(url, ":")
	return strings.TrimPrefix(rest, "//"), scheme == "unix" || scheme == "unixs"
}

// clientURL normalizes the client URL of a member. As in etcdctl, HOST:PORT and unix: use TLS if
// there is a setting for it.
func (c *Cluster) clientURL(raw string) (string, error) {
	if strings.HasPrefix(raw, ":") {
		raw = "127.0.0.1" + raw
	}

	hasTLS := c.TLS != TLS{}
	switch path, isSocket := SocketPath(raw); {
	case isSocket && (path == "" || strings.HasSuffix(path, "/")):
		return "", errors.New("invalid socket URL: want unix:///PATH with the path of a file")
	case isSocket && hasTLS:
		_, rest, _ := strings.Cut(raw, ":")
		return "unixs:" + rest, nil
	case isSocket:
		return raw, nil
	case strings.Contains(raw, "://"):
	case hasTLS:
		raw = "https://" + raw
	default:
		raw = "http://" + raw
	}

	u, err := parseURL(raw)
	if err == nil && (u.Port() == "" || strings.Trim(u.Path, "/") != "") {
		err = errors.New("invalid client URL: want HOST:PORT, https://HOST:PORT or unix:///PATH")
	}
	if err != nil {
		return "", err
	}
	return u.Scheme + "://" + u.Host, nil
}

// parseURL checks a URL and normalizes its host. Its errors do not contain the URL, which may
// have a password.
func parseURL(raw string) (*url.URL, error) {
	u, err := url.Parse(raw)
	switch {
	case err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Hostname() == "" || u.RawQuery != "" || u.Fragment != "":
		return nil, errors.New("invalid URL: want http://HOST:PORT or https://HOST:PORT")
	case u.User != nil:
		return nil, errors.New("a URL must not have a user or password")
	}
	host := strings.ToLower(u.Hostname())
	if address, err := netip.ParseAddr(host); err == nil {
		host = address.String()
	}
	if u.Port() != "" {
		u.Host = net.JoinHostPort(host, u.Port())
	}
	return u, nil
}
