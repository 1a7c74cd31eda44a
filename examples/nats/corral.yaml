# Build the image first: docker build --tag corral-example/nats:2 .
# Then check it with: corral check run --client ./client.py
# To truncate a follower's file, add --schedule truncate.json --rate 500. At that rate, NATS finishes the file before the fault.
name: nats
central: 1
workers: 3
cloud-config: { worker: worker.yaml }
load-image: [worker=corral-example/nats:2]
mount: [worker=./:/opt/nats]
disk: [worker=/srv/nats:512M]
publish: [worker=4222]
