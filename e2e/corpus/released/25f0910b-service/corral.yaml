runtime: process
central: 1
workers: 3
cloud-config: { worker: worker.yaml }
publish: [worker=8000]
