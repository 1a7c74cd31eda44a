name: single
runtime: auto
failover: etcd
central: '1'
workers: 0
preset: ~
store: null
cloud-config:
set: {}
port: 23791
mount: .:/opt/all
publish: 23792:8000
