# Build the image first: docker build --tag corral-example/nats:2 .
name: nats
central: 1
workers: 3
cloud-config: { worker: worker.yaml }
load-image: [worker=corral-example/nats:2]
mount: [worker=./:/opt/nats]
disk: [worker=/srv/nats:512M]
publish: [worker=4222]
