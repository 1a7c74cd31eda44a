runtime: docker
load-image: myapp
