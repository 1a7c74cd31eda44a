# yaml-language-server: $schema=node_modules/corral/docs/corral.schema.json
---
name: every_key-1
preset: easy
runtime: 'process'
store: corral
failover: quick
central: &count 1
workers: *count
cloud-config: { worker: ./worker.yaml, w1: worker.yaml }
set:
  max-txn-ops: 64
  ETCD_SNAPSHOT_COUNT: '5000'
  --quota-backend-bytes: 16777216
  -max-wals: 7
  store.max_snapshots: 6
  strict-reconfig-check: false
  proxy-failure-wait: 4000
  proxy.proxy-dial-timeout: 900
  fleet.agent_ttl: 10s
  fleet.engine-reconcile-interval: 1.50
port: [23791, '23792']
mount:
  - .:/opt/all
  - central=./:/opt/central/:ro
  - worker=.:/opt/worker:rw
  - n1=worker.yaml:/opt/file
load-image: []
publish: [8000, worker=8001, 'w1=23793:8002']
