# Build the image first: docker build --tag corral-example/patroni:17 .
name: patroni
central: 3
workers: 2
cloud-config: { worker: worker.yaml }
load-image: [worker=corral-example/patroni:17]
mount: [worker=./:/opt/db]
disk: [worker=/srv/db:512M]
publish: [worker=5432, worker=8008]
