# Run `corral up` in this directory, and open http://localhost:8080.
name: app
central: 1
workers: 1
cloud-config: { worker: worker.yaml }
mount: [worker=./web:/opt/app]
publish: [w1=8080:8000]
