// Package operator marks config maps as done. It needs only the standard library, so that it builds without a Go proxy.
// Its bug: it records an error in the object, and does not clear it after a successful retry.
package operator

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"time"
)

const configMaps = "/api/v1/namespaces/default/configmaps"

type Client struct {
	server, token string
	http          *http.Client
}

type ConfigMap struct {
	Metadata struct{ Name string }
	Data     map[string]string
}

// Connect reads the file in KUBECONFIG, which Corral writes as JSON.
func Connect() (*Client, error) {
	var config struct {
		Clusters []struct {
			Cluster struct {
				Server string
				CA     []byte `json:"certificate-authority-data"`
			}
		}
		Users []struct{ User struct{ Token string } }
	}
	text, err := os.ReadFile(os.Getenv("KUBECONFIG"))
	if err == nil {
		err = json.Unmarshal(text, &config)
	}
	if err != nil {
		return nil, err
	}
	cluster, roots := config.Clusters[0].Cluster, x509.NewCertPool()
	roots.AppendCertsFromPEM(cluster.CA)
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, ForceAttemptHTTP2: true}
	return &Client{cluster.Server, config.Users[0].User.Token, &http.Client{Transport: transport}}, nil
}

func (c *Client) open(method, path, body string) (io.ReadCloser, error) {
	request, err := http.NewRequest(method, c.server+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+c.token)
	if method == "PATCH" {
		request.Header.Set("Content-Type", "application/merge-patch+json")
	}
	response, err := c.http.Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode >= 300 {
		response.Body.Close()
		return nil, fmt.Errorf("%s", response.Status)
	}
	return response.Body, nil
}

func (c *Client) Send(method, path, body string) (object ConfigMap, err error) {
	response, err := c.open(method, path, body)
	if err != nil {
		return object, err
	}
	defer response.Close()
	err = json.NewDecoder(response).Decode(&object)
	return object, err
}

// Run never returns. Like client-go, it waits before it restarts a watch.
func Run(c *Client) {
	for ; ; time.Sleep(2 * time.Second) {
		events, err := c.open("GET", configMaps+"?watch=true", "")
		if err != nil {
			continue
		}
		for decoder := json.NewDecoder(events); ; {
			var event struct {
				Type   string
				Object ConfigMap
			}
			if decoder.Decode(&event) != nil {
				break
			}
			if event.Type == "ADDED" {
				reconcile(c, event.Object)
			}
		}
		events.Close()
	}
}

func reconcile(c *Client, object ConfigMap) {
	for patch := `{"data":{"state":"done"}}`; ; time.Sleep(10 * time.Millisecond) {
		_, err := c.Send("PATCH", configMaps+"/"+object.Metadata.Name, patch)
		// Retrying for a deleted object would write the error into the next spec's object of that name.
		if err == nil || strings.HasPrefix(err.Error(), "404") {
			return
		}
		patch = `{"data":{"state":"done","lastError":"the update failed"}}`
	}
}
