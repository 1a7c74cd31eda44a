runtime: docker
preset: production
store: etcd
load-image: [worker=myapp:dev]
