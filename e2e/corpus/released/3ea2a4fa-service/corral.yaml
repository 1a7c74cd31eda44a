runtime: docker
central: 1
workers: 2
cloud-config: { worker: worker.yaml }
publish: [worker=8000]
disk: [worker=/srv/data:32M]
