package stores

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// vendorNames are the names of a vendor's settings in one kind of source.
type vendorNames struct{ endpoint, region, access, secret, token string }

// vendors are the object stores that Flink names by a scheme of their own, and that have an S3
// API. The variables are those of their SDKs, and the keys those of their Hadoop file systems.
var vendors = map[string]struct {
	env, conf vendorNames
	// byRegion is the format of a region's endpoint.
	byRegion string
	// fallback are the variables that the Hadoop file system reads if its configuration has no keys.
	fallback vendorNames
}{
	"oss": {
		vendorNames{"OSS_ENDPOINT", "OSS_REGION", "OSS_ACCESS_KEY_ID", "OSS_ACCESS_KEY_SECRET", "OSS_SESSION_TOKEN"},
		vendorNames{"fs.oss.endpoint", "fs.oss.region", "fs.oss.accessKeyId", "fs.oss.accessKeySecret", "fs.oss.securityToken"},
		"oss-%s.aliyuncs.com",
		vendorNames{},
	},
	"cosn": {
		vendorNames{"COS_ENDPOINT", "COS_REGION", "COS_SECRET_ID", "COS_SECRET_KEY", "COS_SESSION_TOKEN"},
		vendorNames{"fs.cosn.bucket.endpoint_suffix", "fs.cosn.bucket.region", "fs.cosn.userinfo.secretId", "fs.cosn.userinfo.secretKey", "fs.cosn.userinfo.sessionToken"},
		"cos.%s.myqcloud.com",
		vendorNames{access: "COSN_SECRET_ID", secret: "COSN_SECRET_KEY"}, //nolint:gosec // names
	},
	"obs": {
		vendorNames{"OBS_ENDPOINT", "OBS_REGION", "OBS_ACCESS_KEY_ID", "OBS_SECRET_ACCESS_KEY", "OBS_SECURITY_TOKEN"},
		vendorNames{"fs.obs.endpoint", "fs.obs.region", "fs.obs.access.key", "fs.obs.secret.key", "fs.obs.session.token"},
		"obs.%s.myhuaweicloud.com",
		vendorNames{},
	},
}

var regionInEndpoint = regexp.MustCompile(`[/.](?:oss-|cos\.|cos-internal\.|obs\.)([a-z0-9-]+?)(?:-internal)?\.`)

// vendorService takes the endpoint and the keys each from the first source that has them: the
// SDK's variables, Flink's configuration, Hadoop's, or the variables of the Hadoop file system.
// AWS credentials are never sent to a vendor.
func vendorService(o *options, scheme string) (s3Service, error) {
	v := vendors[scheme]
	s := s3Service{scheme: scheme, virtualHost: true, regionSetting: v.env.endpoint + " or " + v.conf.endpoint}
	for _, source := range []struct {
		names vendorNames
		open  func() (func(string) string, error)
	}{
		{v.env, func() (func(string) string, error) { return o.getenv, nil }},
		{v.conf, func() (func(string) string, error) {
			conf, err := readFlinkConf(o.getenv)
			return func(key string) string { return conf[key] }, err
		}},
		{v.conf, func() (func(string) string, error) { conf, err := o.hadoop(); return conf.get, err }},
		{v.fallback, func() (func(string) string, error) {
			return func(name string) string { return strings.TrimSpace(o.getenv(name)) }, nil
		}},
	} {
		get, err := source.open()
		if err != nil {
			return s, err
		}
		if s.endpoint == "" {
			s.endpoint = get(source.names.endpoint)
			s.region = get(source.names.region)
			if s.endpoint == "" && s.region != "" {
				s.endpoint = fmt.Sprintf(v.byRegion, strings.TrimPrefix(s.region, "oss-"))
			}
		}
		if access, secret := get(source.names.access), get(source.names.secret); s.creds == nil && access != "" && secret != "" {
			s.creds = credentials.NewStaticV4(access, secret, get(source.names.token))
			s.secret = secret
		}
		if s.endpoint == "" || s.creds == nil {
			continue
		}
		if !strings.Contains(s.endpoint, "://") {
			s.endpoint = "https://" + s.endpoint
		}
		if m := regionInEndpoint.FindStringSubmatch(s.endpoint); m != nil {
			s.region = m[1]
		}
		s.region = cmp.Or(s.region, "us-east-1")
		return s, nil
	}
	const where = "in Flink's configuration (FLINK_CONF_DIR) or in core-site.xml (HADOOP_CONF_DIR)"
	if s.endpoint == "" {
		return s, fmt.Errorf("the endpoint is not known: set %s to %s, or set %s %s", v.env.endpoint, fmt.Sprintf(v.byRegion, "REGION"), v.conf.endpoint, where)
	}
	return s, fmt.Errorf("no access key is set: set %s and %s, or set %s and %s %s", v.env.access, v.env.secret, v.conf.access, v.conf.secret, where)
}
