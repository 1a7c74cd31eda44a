#!/bin/sh
# Runs the original discovery service, from Debian's package etcd-discovery, in place of Corral's.
# It keeps its tokens in an etcd, and cannot create one with a given name.
set -e
# Process nodes share the host's loopback interface, so derive an address of its own from the service's port.
port=${DISC_ADDR##*:}
host=127.1.$((port / 256)).$((port % 256))
export DISC_ETCD="http://$host:2379"
etcd2 --data-dir "$DISC_DATA_DIR" --listen-client-urls "$DISC_ETCD" --advertise-client-urls "$DISC_ETCD" \
  --listen-peer-urls "http://$host:2380" &
for token in $(echo "$DISC_TOKEN" | tr , ' '); do
  until curl -so /dev/null "$DISC_ETCD/v2/keys/_etcd/registry/${token%=*}/_config/size?prevExist=false" \
    -X PUT -d "value=${token#*=}"; do sleep 0.1; done
done
# Debian's build only starts with this file, which goes into the service's own root file system.
mkdir -p /etc/etcd-discovery
printf '[server]\nprefix_url=%s\nweb_service_address=%s\n[etcd]\nendpoint_location=%s\n' \
  "$DISC_HOST" "$DISC_ADDR" "$DISC_ETCD" >/etc/etcd-discovery/etcd-discovery.conf
# For a container, put the binary in a directory with this script, and name the script `run`.
PATH=$PATH:${0%/*} exec discovery.etcd.io
