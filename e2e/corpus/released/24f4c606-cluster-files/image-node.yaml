runtime: docker
preset: dev
load-image:
  - n1=registry.example:5000/team/my_app@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
