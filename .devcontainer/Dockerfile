# The dev container: Node, the tools of process nodes and of `npm test`, and a Docker daemon.
# BASE is a Debian 12 image with Node, npm and the user `node`.
ARG BASE=node:26-bookworm-slim
FROM ${BASE}

RUN apt-get update \
  && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
    ca-certificates curl git less openssh-client openssl patch python3 sudo xz-utils \
    iproute2 lsof net-tools procps strace \
    arch-test docker.io gpg mmdebstrap uidmap \
  && rm -rf /var/lib/apt/lists/*

RUN usermod --append --groups docker node \
  && echo 'node ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/node
