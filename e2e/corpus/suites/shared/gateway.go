// Package notes stores a note in etcd. This file is a client for etcd's JSON gateway.
package notes

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"strings"
	"syscall"
)

type keyValue struct {
	Key   []byte `json:"key"`
	Value []byte `json:"value,omitempty"`
}

func put(key, value string) error {
	_, err := call("put", keyValue{Key: []byte(key), Value: []byte(value)})
	return err
}

func get(key string) ([]keyValue, error) {
	return call("range", keyValue{Key: []byte(key)})
}

func call(method string, request keyValue) ([]keyValue, error) {
	body, err := json.Marshal(request)
	if err != nil {
		return nil, err
	}
	response, err := post("/v3/kv/"+method, body)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		return nil, errors.New(string(text))
	}
	var parsed struct{ Kvs []keyValue }
	err = json.Unmarshal(text, &parsed)
	return parsed.Kvs, err
}

// post sends the request to the first member that accepts a connection.
func post(path string, body []byte) (response *http.Response, err error) {
	for _, url := range strings.Split(os.Getenv("ETCD_ENDPOINTS"), ",") {
		response, err = http.Post(url+path, "application/json", bytes.NewReader(body))
		if !errors.Is(err, syscall.ECONNREFUSED) {
			break
		}
	}
	return response, err
}
